#include "etcd/grpc.h"

enum { HEAD = 5 };

/* Each compressed message is a gzip stream of its own. */
static int use_compressed(const struct grpc_frames *frames, const void *data, size_t len,
			  struct err *err)
{
	scoped(buf) struct buf message = BUF_SECRET(GRPC_MESSAGE_MAX);
	struct buf_sink decompressed = buf_sink_to(&message, ERR_ETCD);
	struct sink *gunzip = frames->gunzip(GRPC_MESSAGE_MAX, &decompressed.sink);
	int failed = sink_write(gunzip, data, len, err) || sink_end(gunzip, err);

	sink_free(gunzip);
	return failed ? -1 : frames->on_message(frames->arg, buf_str(&message), message.len, err);
}

/* Handles the complete frames at the start of data.  Returns the bytes consumed, or -1. */
static ssize_t use_frames(struct grpc_frames *frames, const unsigned char *data, size_t len,
			  struct err *err)
{
	size_t at = 0;

	while (len - at >= HEAD) {
		size_t size = mem_big_endian(data + at + 1, 4);
		if (data[at] > (frames->gunzip ? 1 : 0))
			return err_set(err, ERR_ETCD, "etcd sent an unexpected compressed message");
		if (size > frames->max)
			return err_set(err, ERR_ETCD,
				       "etcd sent a message that is too long (%zu bytes)", size);
		if (len - at - HEAD < size)
			break;
		if (data[at] ? use_compressed(frames, data + at + HEAD, size, err)
			     : frames->on_message(frames->arg, data + at + HEAD, size, err))
			return -1;
		at += HEAD + size;
	}
	return (ssize_t)at;
}

int grpc_frames_add(struct grpc_frames *frames, const void *data, size_t len, struct err *err)
{
	ssize_t used;

	frames->max = frames->max ? frames->max : GRPC_MESSAGE_MAX;
	frames->partial.max = frames->max + HEAD + 1024 * 1024;
	if (!frames->partial.len) { /* saves a copy of most bytes */
		used = use_frames(frames, data, len, err);
		if (used < 0)
			return -1;
		data = (const char *)data + used;
		len -= (size_t)used;
	}
	if (len && buf_add(&frames->partial, data, len))
		return err_set(err, ERR_ETCD, "etcd sent a message that is too long");
	used = use_frames(frames, (const unsigned char *)buf_str(&frames->partial),
			  frames->partial.len, err);
	if (used < 0)
		return -1;
	buf_drop(&frames->partial, (size_t)used);
	return 0;
}

void grpc_frames_release(struct grpc_frames *frames)
{
	buf_release(&frames->partial);
}

static int on_body(void *arg, const void *data, size_t len, struct err *err)
{
	return grpc_frames_add(arg, data, len, err);
}

/* The messages come from server/auth/store.go and api/v3rpc/rpctypes in etcd 3.5 to 3.7. */
enum err_cause grpc_cause(const char *message)
{
	static const char *const starts[] = { "auth: ", "etcdserver: " };
	static const char *const words[] = { "user name is empty", "user name not found",
					     "user not found", "permission denied" };

	for (size_t i = 0; i < 2; i++) {
		const size_t len = strlen(starts[i]);
		for (size_t k = 0; k < LENGTH(words); k++)
			if (strncmp(message, starts[i], len) == 0 &&
			    strncmp(message + len, words[k], strlen(words[k])) == 0)
				return CAUSE_DENIED;
	}
	return strstr(message, "compacted") ? CAUSE_COMPACTED : CAUSE_NONE;
}

static int check_answer(const char *name, const struct http_answer *answer,
			const struct grpc_frames *frames, struct err *err)
{
	if (answer->status != 200)
		return err_set(err, ERR_ETCD, "%s: HTTP %ld", name, answer->status);
	if (answer->grpc_status < 0)
		return err_set(err, ERR_ETCD, "%s: the response from etcd is incomplete", name);
	if (answer->grpc_status) {
		err_set(err, ERR_ETCD, "%s: etcd said: %s (code %d)", name,
			answer->grpc_message[0] ? answer->grpc_message : "nothing",
			answer->grpc_status);
		return err_because(err, grpc_cause(answer->grpc_message));
	}
	if (frames->partial.len)
		return err_set(err, ERR_ETCD, "%s: the last message is truncated", name);
	return 0;
}

/* "Maintenance/Status" of "/etcdserverpb.Maintenance/Status" */
static const char *short_name(const char *path)
{
	const char *dot = strrchr(path, '.');

	return dot ? dot + 1 : path;
}

int etcd_client_do(struct etcd_client *client, const char *path, struct http_request requests[],
		   struct http_answer answers[], size_t count, struct err *err)
{
	scoped(mem) char *url = mem_printf("%s%s", client->url, path);
	struct http_carrier carrier;

	for (size_t i = 0; i < count; i++)
		answers[i] = (struct http_answer){ .grpc_status = -1 };
	if (client->node->direct && strncmp(client->url, "http://", 7) == 0 &&
	    !text_is_loopback(client->host)) {
		err_set(err, ERR_UNSAFE, "%s is not encrypted, and a snapshot holds every Secret",
			client->url);
		return err_hint(err, "omit --direct to connect through SSH");
	}
	if (node_tunnel(client->node, client->host, client->port, requests->deadline, &carrier,
			err))
		return -1;
	for (struct http_request *request = requests; request < requests + count; request++) {
		request->url = url;
		request->carrier = carrier.local ? &carrier : NULL;
		request->proxy = carrier.local ? NULL : ""; /* a member is never behind a proxy */
		request->cancel_fd = client->node->cancel_fd;
		if (client->pems.ca.len)
			request->tls = (struct http_tls){
				.ca = buf_str(&client->pems.ca),
				.cert = client->pems.cert.len ? buf_str(&client->pems.cert) : NULL,
				.key = client->pems.key.len ? buf_str(&client->pems.key) : NULL
			};
	}
	int failed = http_do_all(requests, answers, count, err);
	if (failed && err->code == ERR_KUBE) /* http.c sets it when a server does not answer */
		err->code = ERR_ETCD;
	node_tunnel_close(client->node);
	return failed ? err_in(err, "%s", short_name(path)) : 0;
}

/* What a request points to while it runs. */
struct stream {
	const char *headers[5];
	struct buf body;
	struct grpc_frames frames;
};

static struct http_request request_for(const struct grpc_call *call, struct stream *stream)
{
	const size_t len = call->message->len;
	char head[HEAD] = { 0, (char)(len >> 24), (char)(len >> 16), (char)(len >> 8), (char)len };
	size_t count = 2;

	*stream = (struct stream){ .headers = { "content-type: application/grpc", "te: trailers" },
				   .body = BUF_SECRET(HEAD + len),
				   .frames = { .gunzip = call->gunzip,
					       .max = call->max,
					       .on_message = call->on_message,
					       .arg = call->arg } };
	if (call->has_leader)
		stream->headers[count++] = "hasleader: true";
	if (call->gunzip) /* etcd answers in the request's encoding, and ignores what we accept */
		stream->headers[count] = "grpc-encoding: gzip";
	buf_add(&stream->body, head, HEAD);
	buf_add(&stream->body, buf_str(call->message), len);
	return (struct http_request){ .method = "POST",
				      .headers = stream->headers,
				      .body = stream->body.data,
				      .body_len = stream->body.len,
				      .http2 = true,
				      .deadline = call->deadline,
				      .stall_ms = call->stall_ms,
				      .on_body = on_body,
				      .arg = &stream->frames };
}

int grpc_do_all(struct etcd_client *client, const struct grpc_call calls[], size_t count,
		struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	struct stream *streams = arena_alloc(arena, count * sizeof(*streams));
	struct http_request *requests = arena_alloc(arena, count * sizeof(*requests));
	struct http_answer *answers = arena_alloc(arena, count * sizeof(*answers));

	for (size_t i = 0; i < count; i++)
		requests[i] = request_for(&calls[i], &streams[i]);
	int failed = etcd_client_do(client, calls->method, requests, answers, count, err);
	for (size_t i = 0; i < count; i++) {
		failed = failed || check_answer(short_name(calls->method), &answers[i],
						&streams[i].frames, err);
		http_answer_release(&answers[i]);
		grpc_frames_release(&streams[i].frames);
		buf_release(&streams[i].body);
	}
	return failed ? -1 : 0;
}

int grpc_do(struct etcd_client *client, const struct grpc_call *call, struct err *err)
{
	return grpc_do_all(client, call, 1, err);
}

struct unary_answer {
	struct buf *message;
	size_t count;
};

static int keep_message(void *arg, const void *data, size_t len, struct err *err)
{
	struct unary_answer *unary = arg;

	if (unary->count++)
		return err_set(err, ERR_ETCD, "etcd sent more than one response");
	if (buf_add(unary->message, data, len))
		return err_set(err, ERR_ETCD, "the response is larger than %zu bytes",
			       unary->message->max);
	return 0;
}

int grpc_unary(struct etcd_client *client, const char *method, const struct buf *message,
	       bool has_leader, uint64_t deadline, struct buf *answer, struct err *err)
{
	struct unary_answer unary = { .message = answer };
	struct grpc_call one = { .method = method,
				 .message = message,
				 .has_leader = has_leader,
				 .deadline = deadline,
				 .max = answer->max > GRPC_MESSAGE_MAX ? answer->max : 0,
				 .on_message = keep_message,
				 .arg = &unary };

	if (grpc_do(client, &one, err))
		return -1;
	return unary.count ? 0 : err_set(err, ERR_ETCD, "%s: empty response", short_name(method));
}
