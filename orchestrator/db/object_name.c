#include "db/object_name.h"

#include "base/crc32c.h"

#include <stdlib.h>

enum { WORDS = 5 };

/* Splits the rest of a key at its slashes, into WORDS words at most.  Returns their number. */
static size_t split_words(struct bolt_slice rest, struct bolt_slice words[WORDS])
{
	size_t n = 0;

	for (bool more = true; more && n < WORDS; n++) {
		const uint8_t *slash = rest.len ? memchr(rest.data, '/', rest.len) : NULL;
		size_t len = slash ? (size_t)(slash - rest.data) : rest.len;
		words[n] = (struct bolt_slice){ rest.data, len };
		more = slash;
		rest.data += len + more;
		rest.len -= len + more;
	}
	return n;
}

/* kube-apiserver's keys use old names for some resources. */
static struct bolt_slice current_resource_name(struct bolt_slice resource)
{
	static const char *const names[][2] = { { "minions", "nodes" },
						{ "specs", "services" },
						{ "controllers", "replicationcontrollers" },
						{ "ingress", "ingresses" } };

	for (size_t i = 0; i < LENGTH(names); i++)
		if (bolt_is(resource, names[i][0]))
			return bolt_text(names[i][1]);
	return resource;
}

bool object_prefix_of(struct bolt_slice key, char prefix[OBJECT_PREFIX_SIZE])
{
	static const char *const firsts[] = { "/namespaces/kube-system", "/namespaces/kube-public",
					      "/priorityclasses/system-node-critical" };

	for (size_t i = 0; i < LENGTH(firsts); i++) {
		const size_t len = strlen(firsts[i]), before = key.len - len;
		if (key.len < len || before >= OBJECT_PREFIX_SIZE ||
		    memcmp(key.data + before, firsts[i], len) != 0 || memchr(key.data, 0, before))
			continue;
		memcpy(prefix, key.data, before);
		prefix[before] = '\0';
		return true;
	}
	return false;
}

void object_name_of(const char *prefix, struct bolt_slice key, struct object_name *out)
{
	struct bolt_slice words[WORDS], *word = words;
	size_t skip = strlen(prefix) + 1, n;
	bool grouped;

	*out = (struct object_name){ .name = key };
	if (key.len <= skip || memcmp(key.data, prefix, skip - 1) != 0 || key.data[skip - 1] != '/')
		return;
	n = split_words((struct bolt_slice){ key.data + skip, key.len - skip }, words);
	grouped = n > 2 && memchr(words[0].data, '.', words[0].len);
	if (grouped || (n > 2 && bolt_is(words[0], "services"))) {
		word++; /* services/specs/... and services/endpoints/... */
		n--;
	}
	if (n < 2 || n > 3)
		return;
	out->resource = grouped ? word[0] : current_resource_name(word[0]);
	if (grouped)
		out->group = words[0];
	if (n == 3)
		out->namespace_ = word[1];
	out->name = word[n - 1];
}

static size_t copy_word(struct bolt_slice name, char *out)
{
	size_t len = name.len < OBJECT_WORD_SHOWN ? name.len : OBJECT_WORD_SHOWN;

	if (len)
		memcpy(out, name.data, len);
	out[len] = '\0';
	return len;
}

void object_resource_text(const struct object_name *name, char out[OBJECT_RESOURCE_TEXT])
{
	size_t len = copy_word(name->resource, out);

	if (!name->group.len)
		return;
	out[len++] = '.';
	copy_word(name->group, out + len);
}

bool object_resource_is_called(const char *word, struct bolt_slice plural, struct bolt_slice group)
{
	static const char *const short_names[][2] = {
		{ "cj", "cronjobs" },
		{ "cm", "configmaps" },
		{ "crd", "customresourcedefinitions" },
		{ "crds", "customresourcedefinitions" },
		{ "deploy", "deployments" },
		{ "ds", "daemonsets" },
		{ "ep", "endpoints" },
		{ "ev", "events" },
		{ "hpa", "horizontalpodautoscalers" },
		{ "ing", "ingresses" },
		{ "netpol", "networkpolicies" },
		{ "no", "nodes" },
		{ "ns", "namespaces" },
		{ "pdb", "poddisruptionbudgets" },
		{ "po", "pods" },
		{ "pv", "persistentvolumes" },
		{ "pvc", "persistentvolumeclaims" },
		{ "quota", "resourcequotas" },
		{ "rs", "replicasets" },
		{ "sa", "serviceaccounts" },
		{ "sc", "storageclasses" },
		{ "sts", "statefulsets" },
		{ "svc", "services" },
	};
	const size_t len = strcspn(word, ".");
	/* the keys of most built-in resources do not name their group */
	const bool built_in =
		!word[len] || !strchr(word + len + 1, '.') || text_ends(word, ".k8s.io");

	if (!len || (word[len] && (group.len ? !bolt_is(group, word + len + 1) : !built_in)))
		return false;
	for (size_t i = 0; i < LENGTH(short_names); i++)
		if (!strcmp(word, short_names[i][0]))
			return bolt_is(plural, short_names[i][1]);
	const size_t stem = len - (word[len - 1] == 'y' && plural.len == len + 2);
	if (plural.len < len || strncasecmp(word, (const char *)plural.data, stem) != 0)
		return false;
	const struct bolt_slice ending = { plural.data + stem, plural.len - stem };
	return stem < len ? bolt_is(ending, "ies")
			  : !ending.len || bolt_is(ending, "s") || bolt_is(ending, "es");
}

bool object_changes_by_itself(const struct object_name *name)
{
	static const char *const resources[] = { "events", "leases", "masterleases",
						 "peerserverleases" };

	if (!name->resource.len)
		return !name->name.len || bolt_is(name->name, "compact_rev_key");
	for (size_t i = 0; i < LENGTH(resources) && !name->group.len; i++)
		if (bolt_is(name->resource, resources[i]))
			return true;
	return false;
}

struct object_places object_places_new(struct arena *arena, size_t max)
{
	return (struct object_places){ .arena = arena,
				       .list = mem_zalloc(max * sizeof(struct object_place)),
				       .index = mem_zalloc(2 * max * sizeof(uint16_t)),
				       .max = max };
}

void object_places_release(struct object_places *places)
{
	free(places->list);
	free(places->index);
	*places = (struct object_places){ .arena = NULL };
}

size_t object_places_number(struct object_places *p, const char *resource,
			    struct bolt_slice namespace_)
{
	char word[OBJECT_WORD_SHOWN + 1];
	uint32_t hash =
		crc32c(crc32c(0, resource, strlen(resource)), namespace_.data, namespace_.len);
	size_t size = 2 * p->max, i = hash % size;

	copy_word(namespace_, word);
	for (; p->index[i]; i = i + 1 == size ? 0 : i + 1) {
		const struct object_place *place = &p->list[p->index[i] - 1];
		if (!strcmp(place->resource, resource) && !strcmp(place->namespace_, word))
			return p->index[i] - 1u;
	}
	if (p->count == p->max)
		return p->max;
	p->index[i] = (uint16_t)(p->count + 1);
	p->list[p->count] = (struct object_place){ arena_strdup(p->arena, resource),
						   arena_strdup(p->arena, word) };
	return p->count++;
}
