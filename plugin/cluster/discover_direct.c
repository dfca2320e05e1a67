#include "plugin/cluster/discover_parts.h"

#include "base/file.h"
#include "base/log.h"
#include "base/yaml.h"
#include "node/node_local.h"
#include "service/park_manifest.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

enum { ASK_MS = 5 * 1000 };

bool discover_is_direct(const struct discover_settings *settings)
{
	return settings->direct &&
	       (settings->endpoints || (!settings->nodes && !access(MANIFESTS "/etcd.yaml", F_OK)));
}

/* *pod: NULL if this machine has no such manifest. */
static int read_manifest(struct arena *arena, const char *name, const struct tree **pod,
			 struct err *err)
{
	scoped(buf) struct buf text = BUF_INIT(MANIFEST_MAX);
	scoped(mem) char *path = path_manifest(name);

	*pod = NULL;
	if (file_read_path(path, 0, &text))
		return errno == ENOENT ? 0 : err_errno(err, ERR_CONFIG, "cannot read %s", path);
	*pod = yaml_parse(arena, buf_str(&text), text.len, MANIFEST_MAX, err);
	return *pod ? 0 : err_in(err, "%s", path);
}

/* Reads the local member; flags override its manifest.  Without a manifest, its name is NULL. */
static int read_own_member(const struct discover_settings *settings, struct arena *arena,
			   struct member *own, struct err *err)
{
	const struct tree *pod;

	if (read_manifest(arena, "etcd", &pod, err))
		return -1;
	if (pod && static_pod_member(arena, pod, own, err))
		return err_in(err, MANIFESTS "/etcd.yaml");
	own->ca_file = settings->cacert ? settings->cacert : own->ca_file;
	own->cert_file = settings->cert ? settings->cert : own->cert_file;
	own->key_file = settings->key ? settings->key : own->key_file;
	return 0;
}

static const char *first_url(struct arena *arena, const char *urls)
{
	return arena_strndup(arena, urls, strcspn(urls, ","));
}

static int ask_for_members(struct member *own, const char *url, struct etcd_members *list,
			   struct err *err)
{
	uint64_t deadline = deadline_in(ASK_MS);
	struct node here;

	node_local_init(&here, url);
	own->client_url = url;
	scoped(etcd_client) struct etcd_client *client = etcd_client_new(&here, own, deadline, err);
	return client && !etcd_members(client, deadline, list, err) ? 0 : err_in(err, "%s", url);
}

/*
 * kubeadm's first control plane starts an empty cluster of one member when it loses its data.  Its
 * snapshot would become `latest`.  So the other endpoints that answer must list the same member.
 */
static int check_only_member(struct arena *arena, struct member own, const char *urls,
			     const struct etcd_member *only, struct err *err)
{
	const char *asked = first_url(arena, urls);
	struct etcd_members list;

	while ((urls = strchr(urls, ','))) {
		const char *url = first_url(arena, ++urls);
		struct err silent = ERR_INIT;
		if (!*url || strcmp(url, asked) == 0 ||
		    ask_for_members(&own, url, &list, &silent) ||
		    (list.count == 1 && list.list[0].id == only->id))
			continue;
		err_set(err, ERR_UNSAFE,
			"etcd at %s says that it is the only member, but %s disagrees: the first "
			"may have lost its data and started empty",
			asked, url);
		return err_hint(
			err,
			"kubectl etcd-backup status shows each member.  If you made it the only "
			"member yourself, stop the etcd at %s, or use save --member %s",
			url, only->name);
	}
	return 0;
}

/* All members accept the local member's client certificate. */
static void add_member(struct arena *arena, const struct member *own,
		       const struct etcd_member *listed, struct cluster *where)
{
	struct member *m = &where->members[where->count];
	scoped(mem) char *host = url_host(listed->peer_urls);

	if (!listed->name[0] || !listed->client_urls[0]) /* added, but not started yet */
		return;
	if (text_same(own->name, listed->name))
		*m = *own;
	else
		*m = (struct member){ .ca_file = own->ca_file,
				      .cert_file = own->cert_file,
				      .key_file = own->key_file };
	m->name = m->node = arena_strdup(arena, listed->name); /* the same under kubeadm */
	m->address = arena_strdup(arena, host);
	m->peer_url = arena_strdup(arena, listed->peer_urls);
	m->client_url = first_url(arena, listed->client_urls);
	where->count++;
}

int discover_direct(const struct discover_settings *settings, struct discovery *d,
		    struct cluster *where, struct err *err)
{
	struct arena *arena = d->arena;
	struct member own = { .name = NULL };
	struct etcd_members list;

	if (read_own_member(settings, arena, &own, err))
		return -1;
	const char *urls = arena_join_list(arena, own.client_url, ",",
					   settings->endpoints ? settings->endpoints : "");
	for (; *urls; urls += strcspn(urls, ","), urls += *urls == ',') {
		if (!strcspn(urls, ","))
			continue;
		if (err->code)
			log_at(0, "%s", err->text);
		*err = ERR_INIT;
		if (ask_for_members(&own, first_url(arena, urls), &list, err))
			continue;
		if (list.count == 1 && !settings->member &&
		    check_only_member(arena, own, urls, &list.list[0], err))
			return -1;
		for (size_t i = 0; i < list.count; i++)
			add_member(arena, &own, &list.list[i], where);
		return 0;
	}
	if (!err->code)
		err_set(err, ERR_USAGE, "--endpoints is empty");
	return err->hint[0]
		       ? -1
		       : err_hint(err,
				  "if that member is down, list others with --endpoints URL,...");
}

int discover_direct_read(struct discovery *d, const struct cluster *where, struct err *err)
{
	const struct tree *pod;

	for (size_t i = 0; i < where->count; i++) {
		struct found_node *found = &d->found[i];
		d->cluster.members[i] = where->members[i];
		found->reached = true;
		found->read = where->members[i].data_dir != NULL;
		if (!found->read)
			continue;
		if (read_manifest(d->arena, "kube-apiserver", &pod, err) ||
		    (pod && static_pod_apiserver(d->arena, pod, &found->api, err)))
			return -1;
		found->has_api = pod != NULL;
	}
	return 0;
}
