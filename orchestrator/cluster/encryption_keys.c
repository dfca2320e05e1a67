#include "cluster/encryption_keys.h"

#include "etcd/etcd_records.h"

#include <stdlib.h>

enum { ASK_MS = 30 * 1000, KEYS_AT_ONCE = 5000, VALUES_AT_ONCE = 64 };

struct configs {
	const struct discovery *d;
	struct key_names names[CLUSTER_MEMBERS_MAX];
	bool known[CLUSTER_MEMBERS_MAX];
};

static int read_config(struct node *node, void *arg, struct err *err)
{
	struct configs *configs = arg;
	const struct host *found = &configs->d->hosts[node->index];
	const char *path = found->api.encryption_config;
	scoped(buf) struct buf text = BUF_SECRET(MANIFEST_MAX);

	if (path && node_read(node, path, deadline_in(ASK_MS), &text, err)) {
		log_at(1, "%s: its encryption keys are not known: %s", node->name, err->text);
		return -1;
	}
	configs->known[node->index] =
		found->has_api &&
		(!found->api.encrypts ||
		 key_names_add_config(&configs->names[node->index], buf_str(&text)));
	return 0;
}

static const char *names_in_both(struct arena *arena, const char *one, const char *other)
{
	const char *both = "";

	for (char name[KEY_NAME_SIZE]; key_names_next(&one, name);)
		if (key_names_has(other, name))
			both = arena_join_list(arena, both, " ", arena_strdup(arena, name));
	return both;
}

const char *encryption_keys_configured(const struct discovery *d)
{
	struct configs configs = { .d = d };
	const char *common = NULL;

	fleet_run(d->fleet, read_config, &configs, NULL, NO_ERR);
	for (size_t i = 0; i < cluster_host_count(&d->cluster); i++) {
		const char *own = configs.names[i].list;
		if (configs.known[i] && !configs.names[i].incomplete)
			common = names_in_both(d->arena, own, common ? common : own);
	}
	return common;
}

struct reading {
	const struct member *member;
	const char *prefix; /* of Kubernetes' keys */
	uint64_t revision, deadline;
	struct key_names names;
};

/* Reads the values of up to VALUES_AT_ONCE keys, beginning with that one. */
static int read_some(struct etcd_client *client, const struct etcd_records *keys, size_t first,
		     struct key_names *names, struct err *err)
{
	struct arena *secret = arena_new();
	struct etcd_record copies[VALUES_AT_ONCE], *some[VALUES_AT_ONCE];
	size_t count = 0;

	for (; count < VALUES_AT_ONCE && first + count < keys->count; count++) {
		copies[count] = keys->list[first + count];
		some[count] = &copies[count];
	}
	const int failed = etcd_records_fetch(client, some, count, keys->revision, secret, err);
	for (size_t i = 0; i < count && !failed; i++)
		key_names_add(names,
			      (struct bolt_slice){ (const uint8_t *)some[i]->value, some[i]->len });
	arena_wipe(secret);
	return failed;
}

static int read_values(struct node *node, void *arg, struct err *err)
{
	struct reading *r = arg;
	scoped(etcd_client) struct etcd_client *client =
		etcd_client_new(node, r->member, deadline_sooner(r->deadline, ASK_MS), err);
	scoped(mem) char *after = mem_printf("%s/", r->prefix),
			 *end = mem_printf("%s0", r->prefix); /* '0' follows '/' */
	int more = client ? 1 : -1;

	while (more > 0) {
		scoped(arena) struct arena *arena = arena_new();
		scoped(etcd_records) struct etcd_records keys = { .revision = r->revision };
		const struct etcd_range range = { after, end, KEYS_AT_ONCE,
						  .deadline =
							  deadline_sooner(r->deadline, ASK_MS) };
		more = etcd_records_page(client, &range, arena, &keys, err);
		for (size_t i = 0; more >= 0 && i < keys.count; i += VALUES_AT_ONCE)
			if (read_some(client, &keys, i, &r->names, err))
				return -1;
		r->revision = keys.revision;
		free(after);
		after = mem_strdup(keys.count ? keys.list[keys.count - 1].key : "");
	}
	return more;
}

const char *encryption_keys_needed(const struct discovery *d, size_t member, uint64_t revision,
				   uint64_t deadline, struct err *err)
{
	struct reading r = { .member = &d->cluster.members[member],
			     .prefix = discover_key_prefix(d),
			     .revision = revision,
			     .deadline = deadline };

	return fleet_run_on(d->fleet, member, read_values, &r, err)
		       ? NULL
		       : arena_strdup(d->arena, r.names.list);
}
