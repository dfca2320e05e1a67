/*
 * fake_etcd: etcd's API and kube-apiserver's, answered from the files of a fake node.
 * Linked in place of etcd_api.c and kube_client.c.
 */
#include "base/mem.h"
#include "etcd/etcd_alarm.h"
#include "etcd/etcd_api.h"
#include "etcd/etcd_records.h"
#include "fake_data.h"
#include "fake_files.h"
#include "fake_node.h"
#include "kube/kube_api.h"
#include "service/probe.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define OTHER_MEMBER "member:" /* a client URL, with the index of a node after it */

struct etcd_client *etcd_client_new(struct node *node, const struct member *member,
				    uint64_t deadline, struct err *err)
{
	(void)deadline;
	if (fake_of(node)->no_client) {
		err_set(err, ERR_REMOTE, "no certificate");
		return NULL;
	}
	struct etcd_client *client = mem_zalloc(sizeof(*client));
	client->node = node;
	client->member = member;
	if (member->client_url && !strncmp(member->client_url, FAKE_PEER, strlen(FAKE_PEER)))
		client->peer = member->client_url;
	return client;
}

void etcd_client_free(struct etcd_client *client)
{
	free(client);
}

void etcd_client_scoped(struct etcd_client **client)
{
	free(*client);
}

const char *etcd_client_ca_fingerprint(const struct etcd_client *client)
{
	(void)client;
	return "";
}

/* What was staged, when the drill's own etcd runs over it. */
static int serving_drill(struct etcd_client *client, uint64_t deadline, struct fake_data *data,
			 struct err *err)
{
	struct fake_node *fake = fake_of(client->node);
	struct member staged = *client->member;
	struct pids pids;

	if (probe_etcd(client->node, client->member, deadline, &pids, err))
		return -1;
	scoped(mem) char *dir =
		mem_printf("%s/.restoring-%s", staged.data_dir, fake->world->ctx.run);
	scoped(mem) char *wal = mem_printf("%s/.restoring-%s", staged.wal_dir ? staged.wal_dir : "",
					   fake->world->ctx.run);
	staged.data_dir = dir;
	staged.wal_dir = staged.wal_dir ? wal : NULL;
	if (!fake->machine->drill_etcd || fake_data_read(fake->root, &staged, data))
		return err_set(err, ERR_ETCD, "not serving");
	return 0;
}

/* What stands in the data dir, when etcd runs over it. */
static int serving(struct etcd_client *client, uint64_t deadline, struct fake_data *data,
		   struct err *err)
{
	struct fake_node *fake = fake_of(client->node);
	struct pids pids;

	if (fake->world->ctx.drill)
		return serving_drill(client, deadline, data, err);
	/*
	 * a request is a command, too: it makes the fake kubelet tick, and gives a fault a place to
	 * strike
	 */
	if (probe_processes(client->node, "etcd", NULL, NULL, deadline, &pids, err))
		return -1;
	if (!fake->member) /* it asks the first member */
		fake = &fake->world->nodes[0];
	if (!fake->machine->etcd_pid || fake_data_read(fake->root, fake->member, data))
		return err_set(err, ERR_ETCD, "not serving");
	return 0;
}

/* By as many of its members as there are nodes. */
static bool has_quorum(const struct fake_node *fake, const struct fake_data *data)
{
	return data->cluster.count < 2 * fake->world->cluster.count;
}

/* It is in the snapshot's data only. */
static bool alarmed(const struct etcd_client *client, const struct fake_data *data)
{
	const struct fake_world *world = fake_of(client->node)->world;

	return strcmp(data->token, FAKE_TOKEN) == 0 && fake_world_alarmed(world);
}

static uint64_t kind_of(const struct etcd_client *client)
{
	int kind = fake_of(client->node)->world->alarm_kind;

	return kind ? (uint64_t)kind : 1;
}

static unsigned error_of(const struct etcd_client *client)
{
	uint64_t kind = kind_of(client);

	if (fake_of(client->node)->world->alarm_unsaid)
		return 0;
	return kind == 1 ? ETCD_NO_SPACE : kind == 2 ? ETCD_CORRUPT_ELSEWHERE : ETCD_OTHER_ERROR;
}

static int refuse(struct err *err, enum err_cause cause, const char *text)
{
	err_set(err, ERR_ETCD, "%s", text);
	return err_because(err, cause);
}

int etcd_status(struct etcd_client *client, uint64_t deadline, struct etcd_status *out,
		struct err *err)
{
	struct fake_node *fake = fake_of(client->node);
	struct fake_data data;

	if (client->peer) {
		*out = fake_peers_status(fake, client->peer);
		return fake_peers_ask(client->node, deadline, err);
	}
	const char *url = client->member->client_url;
	if (url && !strncmp(url, OTHER_MEMBER, strlen(OTHER_MEMBER))) {
		const size_t i = strtoul(url + strlen(OTHER_MEMBER), NULL, 10);
		*out = (struct etcd_status){ .member_id = i + 1,
					     .leader = fake->world->machines[i].etcd_pid &&
						       !fake->world->nodes[i].leaderless };
		return fake_peers_ask(client->node, deadline, err);
	}
	if (fake->deaf_pid && fake->deaf_pid == fake->machine->etcd_pid)
		return err_set(err, ERR_ETCD, "the handshake has failed");
	if (fake->answers_left > 1)
		fake->answers_left--;
	else if (fake->answers_left)
		return err_set(err, ERR_TIMEOUT, "no answer in time"),
		       err_because(err, CAUSE_NO_ANSWER);
	if (serving(client, deadline, &data, err))
		return -1;
	if (fake->no_status)
		return refuse(err, CAUSE_DENIED, "etcd said: etcdserver: permission denied");
	*out = (struct etcd_status){ .leader = !fake->leaderless && has_quorum(fake, &data),
				     .revision = 1007 - fake->revisions_less,
				     .raft_index = 20,
				     .raft_applied = 20 - fake->behind,
				     .member_id = data.member_id,
				     .cluster_id = data.cluster_id,
				     .error_flags = alarmed(client, &data) ? error_of(client) : 0 };
	if (fake->world->catches_up)
		out->revision = (strcmp(data.token, FAKE_TOKEN) == 0 ? 1007 + data.writes
								     : 7 + FAKE_LATER_WRITES);
	snprintf(out->errors, sizeof(out->errors), "%s", out->error_flags ? "alarm:NOSPACE" : "");
	return 0;
}

int etcd_members(struct etcd_client *client, uint64_t deadline, struct etcd_members *out,
		 struct err *err)
{
	struct fake_data data;

	if (serving(client, deadline, &data, err))
		return -1;
	memset(out, 0, sizeof(*out));
	for (; out->count < data.cluster.count; out->count++) {
		const struct member *m = &data.cluster.members[out->count];
		struct etcd_member *one = &out->list[out->count];
		one->id = member_id(m, data.token);
		one->learner = data.learner[out->count];
		snprintf(one->name, sizeof(one->name), "%s", m->name);
		snprintf(one->peer_urls, sizeof(one->peer_urls), "%s", m->peer_url);
		if (fake_of(client->node)->world->repair)
			snprintf(one->client_urls, sizeof(one->client_urls), OTHER_MEMBER "%zu",
				 out->count);
	}
	return 0;
}

int etcd_hashkv(struct etcd_client *client, uint64_t revision, uint64_t deadline,
		struct etcd_hash *out, struct err *err)
{
	struct fake_data data;

	if (serving(client, deadline, &data, err))
		return -1;
	if (fake_of(client->node)->compacted && revision)
		return refuse(err, CAUSE_COMPACTED, "required revision has been compacted");
	if (fake_of(client->node)->no_hash)
		return refuse(err, CAUSE_DENIED, "etcd said: auth: user not found");
	*out = (struct etcd_hash){ .hash = fake_of(client->node)->hash_differs && !client->peer ? 2
												: 1,
				   .revision = revision };
	return 0;
}

unsigned etcd_alarm_kind(uint64_t kind)
{
	return 1u << kind;
}

int etcd_alarm_list(struct etcd_client *client, uint64_t deadline, struct etcd_alarm_list *out,
		    struct err *err)
{
	struct fake_data data;

	if (client->peer) {
		*out = (struct etcd_alarm_list){ { { FAKE_OLD_MEMBER, 2 } },
						 1,
						 ETCD_ALARM_CORRUPT };
		return fake_peers_ask(client->node, deadline, err);
	}
	if (serving(client, deadline, &data, err))
		return -1;
	*out = (struct etcd_alarm_list){ .count = 0 };
	if (alarmed(client, &data)) {
		out->count = 1;
		out->list[0] = (struct etcd_alarm){ 7, kind_of(client) };
		out->kinds = etcd_alarm_kind(kind_of(client));
	}
	return 0;
}

/* Only where all members have room: else it would be back at once. */
int etcd_alarm_disarm(struct etcd_client *client, const struct etcd_alarm *alarm, uint64_t deadline,
		      struct err *err)
{
	struct fake_node *fake = fake_of(client->node);
	struct fake_data data;

	(void)alarm;
	if (client->peer) {
		fake->machine->disarmed_old = true;
		return fake_peers_ask(client->node, deadline, err);
	}
	if (serving(client, deadline, &data, err))
		return -1;
	if (fake->disarm_error)
		return err_set(err, fake->disarm_error, "not allowed");
	if (kind_of(client) == 1 && !data.defragmented &&
	    build_defragments(&fake->world->ctx, fake->member))
		snprintf(fake->machine->broken, sizeof(fake->machine->broken),
			 "an alarm ended before there was room");
	fake->machine->disarmed = true;
	return 0;
}

int etcd_linearizable_revision(struct etcd_client *client, uint64_t deadline, uint64_t *revision,
			       struct err *err)
{
	struct fake_world *world = fake_of(client->node)->world;
	struct fake_data data;

	if (serving(client, deadline, &data, err))
		return -1;
	if (fake_of(client->node)->no_read)
		return refuse(err, CAUSE_DENIED, "etcd said: etcdserver: permission denied");
	if (!world->ctx.drill) {
		*revision = 1007;
		return 0;
	}
	*revision = world->ctx.snapshot_revision;
	for (size_t i = 0; i < world->count; i++)
		if (world->play_nodes[i].drill.written > *revision)
			*revision = world->play_nodes[i].drill.written;
	*revision -= fake_of(client->node)->revisions_less;
	return 0;
}

int etcd_put(struct etcd_client *client, const char *key, const char *value, uint64_t deadline,
	     uint64_t *revision, struct err *err)
{
	struct fake_data data;

	(void)key;
	(void)value;
	*revision = fake_of(client->node)->world->ctx.snapshot_revision + 1 + client->node->index;
	return serving(client, deadline, &data, err);
}

int etcd_delete(struct etcd_client *client, const char *key, uint64_t deadline, struct err *err)
{
	struct fake_data data;

	(void)key;
	return serving(client, deadline, &data, err);
}

/* A member's database has a file beside it for the records, so that its data shows them. */
int etcd_write(struct etcd_client *client, struct etcd_write writes[], size_t count, bool trial,
	       struct err *err)
{
	struct fake_node *fake = fake_of(client->node);
	struct fake_data data;

	(void)trial;
	for (size_t i = 0; i < count; i++) {
		if (serving(client, deadline_in(1000), &data, err))
			return -1;
		if (fake->machine->api_pid)
			snprintf(fake->machine->broken, sizeof(fake->machine->broken),
				 "an API server ran before the records were there");
		scoped(mem) char *path = mem_printf("%s%s/member/snap/%s", fake->root,
						    fake->member->data_dir, writes[i].key);
		fake_write(path, "", 0, 0600);
		writes[i].revision = 1;
	}
	return 0;
}

static bool lease_held(const struct fake_world *world)
{
	for (size_t i = 0; i < world->count; i++)
		if (world->machines[i].controllers[0] && !world->nodes[i].no_leader_election)
			return true;
	return false;
}

int etcd_get_value(struct etcd_client *client, const char *key, uint64_t deadline, struct buf *out,
		   bool *found, struct err *err)
{
	struct fake_node *fake = fake_of(client->node);
	bool lease = strstr(key, "/leases/");
	struct fake_data data;

	if (serving(client, deadline, &data, err))
		return -1;
	*found = !lease || lease_held(fake->world);
	if (lease && !fake->no_renewals) {
		buf_add(out, "k8s", 4); /* with its zero byte, as the API server stores it */
		buf_addf(out, "%u ", ++fake->renewals);
	}
	return buf_adds(out, fake->writes_lost ? "" : data.token);
}

struct kube *kube_through_node(struct node *node, const struct apiserver *api, const char *address,
			       uint64_t deadline, struct err *err)
{
	(void)api;
	(void)address;
	(void)deadline;
	if (fake_of(node)->no_client) {
		err_set(err, ERR_REMOTE, "no certificate");
		return NULL;
	}
	struct kube *client = mem_zalloc(sizeof(*client));
	client->node = node;
	return client;
}

int kube_login_on_node(struct kube *client, const char *kubeconfig, uint64_t deadline,
		       struct err *err)
{
	(void)client, (void)kubeconfig, (void)deadline, (void)err;
	return 0;
}

/* An API server of a drill: two pods, one Secret. */
static int answer_drill(struct fake_node *fake, const char *path, struct http_answer *answer,
			struct err *err)
{
	static const struct {
		const char *path, *text;
	} known[] = {
		{ "/readyz", "ok" },
		{ "/apis", "{\"groups\":["
			   "{\"name\":\"metrics.k8s.io\",\"preferredVersion\":{\"groupVersion\":"
			   "\"metrics.k8s.io/v1\"}},"
			   "{\"name\":\"example.com\",\"preferredVersion\":{\"groupVersion\":"
			   "\"example.com/v1\"}}]}" },
		{ "/api/v1/namespaces/ns/secrets/s", "{\"kind\":\"Secret\"}" },
		{ "/api/v1/pods?limit=1",
		  "{\"metadata\":{\"remainingItemCount\":1},\"items\":[{}]}" },
		{ "/api/v1", "{\"resources\":[{\"name\":\"pods\",\"verbs\":[\"list\"]}]}" },
	};

	if (fake->api_ends)
		fake->machine->drill_api = 0;
	if (!fake->machine->drill_api || fake_never_ready(fake))
		return err_set(err, ERR_KUBE, "connection refused");
	if (strncmp(path, "/apis/", 6) == 0) { /* both groups' servers are elsewhere */
		answer->status = 503;
		return 0;
	}
	bool fails = (fake->no_key && strstr(path, "secrets")) ||
		     (fake->api_unready && strcmp(path, "/readyz") == 0) ||
		     (fake->no_converter && strstr(path, "/pods?"));
	const char *why = fake->no_converter ? "conversion webhook for /v1, Kind=Pod failed"
					     : "Internal error occurred: no matching key";
	answer->status = fails ? 500 : 200;
	if (fake->api_status && strstr(path, "secrets")) {
		answer->status = fake->api_status;
		return buf_adds(&answer->body, "{\"kind\":\"Status\",\"message\":\"slow\"}");
	}
	if (fake->no_secret && strstr(path, "secrets"))
		return buf_adds(&answer->body, "{\"kind\":\"List\"}");
	for (size_t i = 0; i < sizeof(known) / sizeof(known[0]); i++)
		if (strncmp(path, known[i].path, strlen(known[i].path)) == 0)
			return fails ? buf_addf(&answer->body,
						"{\"kind\":\"Status\",\"message\":\"%s\"}", why)
				     : buf_adds(&answer->body, known[i].text);
	answer->status = 404;
	return 0;
}

static int answer_get(struct kube *client, const char *path, uint64_t deadline,
		      struct http_answer *answer, struct err *err)
{
	struct fake_node *fake = fake_of(client->node);
	struct fake_data data;
	struct pids pids;

	*answer = (struct http_answer){ .body = BUF_INIT(4096) };
	/* the process list makes the fake kubelet tick, and gives a fault a place to strike */
	if (probe_processes(client->node, "kube-apiserver", NULL, NULL, deadline, &pids, err))
		return -1;
	if (fake->world->ctx.drill)
		return answer_drill(fake, path, answer, err);
	if (!pids.count || fake_never_ready(fake))
		return err_set(err, ERR_KUBE, "connection refused");
	answer->status = fake->api_status ? fake->api_status : 200;
	if (strcmp(path, "/readyz") == 0 && fake->member &&
	    !fake_data_read(fake->root, fake->member, &data) && !has_quorum(fake, &data))
		answer->status = 500;
	if (strstr(path, "/validatingwebhookconfigurations"))
		return buf_adds(&answer->body, "{\"items\":[{\"metadata\":{\"name\":\"policy\"},"
					       "\"webhooks\":[{\"name\":\"a.example\"}]}]}");
	return buf_adds(&answer->body, "{\"items\":[]}");
}

int kube_do(struct kube *client, const char *path, const struct kube_request *request,
	    uint64_t deadline, struct http_answer *answer, struct err *err)
{
	const int status = fake_of(client->node)->write_status;

	if (answer_get(client, path, deadline, answer, err))
		return -1;
	if (!request || !request->body)
		return 0;
	answer->status = status ? status : 201;
	buf_clear(&answer->body);
	return buf_adds(&answer->body,
			"{\"message\":\"failed calling webhook \\\"a.example\\\"\"}");
}

/* The real one must never get our kind of client. */
int __wrap_grpc_unary(struct etcd_client *client, const char *method, const struct buf *message,
		      bool has_leader, uint64_t deadline, struct buf *answer, struct err *err);
int __wrap_grpc_unary(struct etcd_client *client, const char *method, const struct buf *message,
		      bool has_leader, uint64_t deadline, struct buf *answer, struct err *err)
{
	(void)client, (void)method, (void)message, (void)has_leader, (void)deadline, (void)answer;
	return err_set(err, ERR_ETCD, "the fake etcd has no such call");
}
