#include "steps/relay.h"

#include "base/digest.h"
#include "base/log.h"
#include "base/mem.h"
#include "node/scripts.h"
#include "service/probe.h"
#include "snapshot/upload.h"
#include "steps/step.h"

#include <stdio.h>

enum {
	MIB = 1024 * 1024,
	SMALL = 8 * MIB,   /* compressed */
	SLOW_LINK_MS = 40, /* for a MiB: 200 Mbit/s */
	WORTH_MS = 4000,   /* to save; a blocked port may cost as much */
	GATHER_MS = 3000,  /* for the other workers */
	PORT_OFFSET = 10,
};

static bool has_peer_tls(const struct member *m)
{
	return m->peer_url && strncmp(m->peer_url, "https://", 8) == 0 && m->peer_cert_file &&
	       m->peer_key_file;
}

static char *bracketed_host(const char *url)
{
	scoped(mem) char *host = url_host(url);

	return strchr(host, ':') ? mem_printf("[%s]", host) : mem_strdup(host);
}

static unsigned port_for(const struct play_ctx *ctx, size_t index)
{
	return url_port(ctx->nodes[0].member->peer_url) + PORT_OFFSET + (unsigned)index;
}

/* Finds the node's decompressor and its certificate; the file of that may hold the key, too. */
static int introduce(struct node *node, const struct play_ctx *ctx, int fd, uint64_t deadline,
		     struct err *err)
{
	struct play_node *self = play_node(ctx, node);
	scoped(buf) struct buf text = BUF_INIT(sizeof(self->relay.certificate) - 1);

	if (node_run(node, argv("openssl", "x509", "-in", self->member->peer_cert_file), deadline,
		     &text, err))
		return -1;
	snprintf(self->relay.certificate, sizeof(self->relay.certificate), "%s", buf_str(&text));
	return upload_choose(node, fd, ctx->snapshot_size, deadline, &self->relay.kind, err);
}

/* Returns when the other's state is another, or at `until`.  -1: CANCELLED. */
static int wait_while(struct node *node, const struct relay *other, enum relay_state state,
		      uint64_t until, struct err *err)
{
	while (other->state == state && ms_until(until))
		if (probe_pause(node, 10, err))
			return -1;
	return 0;
}

/*
 * *ms: how long a command takes with a MiB of input.  A far or busy node makes the link look slower
 * than it is, which costs much less than the opposite.
 */
static int measure_line(struct node *node, uint64_t deadline, uint64_t *ms, struct err *err)
{
	scoped(mem) char *noise = mem_alloc(MIB);
	const struct node_input input = { .fd = -1, .data = noise, .len = MIB };

	random_bytes(noise, MIB);
	const uint64_t start = now_ms();
	if (node_feed(node, argv("wc", "-c"), &input, deadline, err))
		return -1;
	*ms = now_ms() - start;
	log_at(4, "%s: a MiB takes %llu ms to get there", node->name, (unsigned long long)*ms);
	return 0;
}

static int offer(struct node *node, const struct play_ctx *ctx, int fd, const char *path,
		 uint64_t deadline, bool *arrived, struct err *err)
{
	const struct member *m = play_node(ctx, node)->member;
	struct relay *own = &play_node(ctx, node)->relay;
	scoped(buf) struct buf trusted = BUF_INIT(CLUSTER_MEMBERS_MAX * sizeof(own->certificate));
	scoped(buf) struct buf ports = BUF_INIT(CLUSTER_MEMBERS_MAX * 16);
	const uint64_t spared = upload_estimate(fd, ctx->snapshot_size) * (ctx->cluster->count - 1);
	uint64_t ms;

	own->state = RELAY_WILLING;
	if (measure_line(node, deadline, &ms, err))
		return -1;
	if (ms < SLOW_LINK_MS || spared / MIB * ms < WORTH_MS)
		return 0;
	if (introduce(node, ctx, fd, deadline, err))
		return -1;
	const uint64_t until = deadline_sooner(deadline, GATHER_MS);
	for (size_t i = 1; i < ctx->cluster->count; i++) {
		const struct relay *other = &ctx->nodes[i].relay;
		if (wait_while(node, other, RELAY_ABSENT, until, err))
			return -1;
		if (other->state != RELAY_WILLING || other->kind != own->kind)
			continue;
		own->offered |= 1u << i;
		buf_adds(&trusted, other->certificate);
		buf_addf(&ports, "%u ", port_for(ctx, i));
	}
	if (!own->offered)
		return 0;
	own->state = RELAY_OFFERS;
	scoped(mem) char *host = bracketed_host(m->listen_peer ? m->listen_peer : m->peer_url);
	const struct upload upload = { fd, ctx->snapshot_size, own->kind,
				       argv(SH(relay_offer), m->peer_cert_file, m->peer_key_file,
					    buf_str(&trusted), host, buf_str(&ports)) };
	*arrived = !upload_send(node, &upload, path, 0600, deadline, err);
	return *arrived ? 0 : -1;
}

static int fetch(struct node *node, const struct play_ctx *ctx, int fd, const char *path,
		 uint64_t deadline, bool *arrived, struct err *err)
{
	const struct member *m = play_node(ctx, node)->member, *from = ctx->nodes[0].member;
	const struct relay *first = &ctx->nodes[0].relay;
	struct relay *own = &play_node(ctx, node)->relay;

	if (introduce(node, ctx, fd, deadline, err))
		return -1;
	own->state = RELAY_WILLING;
	if (wait_while(node, first, RELAY_ABSENT, deadline_sooner(deadline, GATHER_MS), err) ||
	    wait_while(node, first, RELAY_WILLING, deadline, err))
		return -1;
	if (first->state != RELAY_OFFERS || !(first->offered >> node->index & 1))
		return 0;
	own->state = RELAY_FETCHES;
	scoped(mem) char *host = bracketed_host(from->peer_url);
	scoped(mem) char *port = mem_printf("%u", port_for(ctx, node->index));
	const struct upload upload = { -1, ctx->snapshot_size, own->kind,
				       argv(SH(relay_fetch), m->peer_cert_file, m->peer_key_file,
					    first->certificate, host, port) };
	log_at(2, "%s: fetching the snapshot from %s, port %s", node->name, from->node, port);
	*arrived = !upload_send(node, &upload, path, 0600, deadline, err);
	return *arrived ? 0 : -1;
}

int relay_snapshot(struct node *node, const struct play_ctx *ctx, int fd, const char *path,
		   uint64_t deadline, bool *arrived, struct err *err)
{
	struct play_node *self = play_node(ctx, node);
	int failed = 0;

	*arrived = false;
	if (ctx->cluster->count > 1 && upload_estimate(fd, ctx->snapshot_size) >= SMALL &&
	    has_peer_tls(self->member) && has_peer_tls(ctx->nodes[0].member))
		failed = (node->index ? fetch : offer)(node, ctx, fd, path, deadline, arrived, err);
	self->relay.state = RELAY_ALONE;
	if (!failed || err->code != ERR_REMOTE)
		return failed;
	log_at(2, "%s: gets a copy of its own: %s", node->name, err->text);
	*err = ERR_INIT;
	return 0;
}
