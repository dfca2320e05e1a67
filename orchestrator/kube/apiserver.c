#include "kube/apiserver.h"

#include "base/base64.h"
#include "base/mem.h"
#include "base/yaml.h"

#include <stdlib.h>
#include <string.h>

enum { PEM_MAX = 64 * 1024, KUBECONFIG_MAX = 256 * 1024, ANSWER_MAX = 4 * 1024 * 1024 };

struct apiserver_client {
	struct node *node;
	struct buf ca, cert, key; /* PEM */
	char *host, *url;
	unsigned port;
};

static int read_pems(struct apiserver_client *c, const struct apiserver *api, uint64_t deadline,
		     struct err *err)
{
	const struct node_text files[] = { { api->ca_file, &c->ca },
					   { api->client_cert, &c->cert },
					   { api->client_key, &c->key } };
	/* without a client certificate /readyz still works, as anybody may read it */
	const size_t count = api->client_cert && api->client_key ? 3 : 1;

	if (!api->ca_file)
		return err_set(err, ERR_CONFIG, "kube-apiserver has no --client-ca-file");
	return node_read_texts(c->node, files, count, deadline, err);
}

struct apiserver_client *apiserver_client_new(struct node *node, const struct apiserver *api,
					      const char *address, uint64_t deadline,
					      struct err *err)
{
	struct apiserver_client *c = mem_zalloc(sizeof(*c));
	const char *host = api->advertise_address ? api->advertise_address : address;
	bool v6 = strchr(host, ':') != NULL;

	*c = (struct apiserver_client){ .node = node,
					.ca = BUF_INIT(PEM_MAX),
					.cert = BUF_INIT(PEM_MAX),
					.key = BUF_SECRET(PEM_MAX),
					.host = mem_strdup(host),
					.port = api->port };
	c->url = mem_printf("https://%s%s%s:%u", v6 ? "[" : "", host, v6 ? "]" : "", api->port);
	if (!read_pems(c, api, deadline, err))
		return c;
	apiserver_client_free(c);
	return NULL;
}

int apiserver_client_login(struct apiserver_client *c, const char *kubeconfig, uint64_t deadline,
			   struct err *err)
{
	scoped(buf) struct buf text = BUF_SECRET(KUBECONFIG_MAX);
	struct err unquoted = ERR_INIT; /* a parser's error may quote the key */

	buf_clear(&c->cert);
	buf_clear(&c->key);
	if (node_read(c->node, kubeconfig, deadline, &text, err))
		return -1;
	struct arena *arena = arena_new();
	const struct tree *users = tree_get(
		yaml_parse(arena, buf_str(&text), text.len, KUBECONFIG_MAX, &unquoted), "users");
	const struct tree *user = tree_get(users ? users->first : NULL, "user");
	const char *cert = tree_string(user, "client-certificate-data"),
		   *key = tree_string(user, "client-key-data");
	const bool read = cert && key && !base64_decode(cert, strlen(cert), &c->cert) &&
			  !base64_decode(key, strlen(key), &c->key);

	arena_wipe(arena);
	if (read)
		return 0;
	buf_clear(&c->cert);
	buf_clear(&c->key);
	return err_set(err, ERR_CONFIG, "%s holds no client certificate", kubeconfig);
}

void apiserver_client_free(struct apiserver_client *c)
{
	if (!c)
		return;
	buf_release(&c->ca);
	buf_release(&c->cert);
	buf_release(&c->key);
	free(c->host);
	free(c->url);
	free(c);
}

void apiserver_client_scoped(struct apiserver_client **client)
{
	apiserver_client_free(*client);
}

/* body: to POST; NULL: a GET. */
static int send_request(struct apiserver_client *c, const char *path, const char *const headers[],
			const char *body, uint64_t deadline, struct http_answer *answer,
			struct err *err)
{
	scoped(mem) char *url = mem_printf("%s%s", c->url, path);
	struct http_carrier carrier;

	*answer = (struct http_answer){ .grpc_status = -1 };
	if (node_tunnel(c->node, c->host, c->port, deadline, &carrier, err))
		return -1;
	struct http_request request = {
		.method = body ? "POST" : "GET",
		.body = body,
		.body_len = body ? strlen(body) : 0,
		.url = url,
		.headers = headers,
		.carrier = carrier.local ? &carrier : NULL,
		.proxy = carrier.local ? NULL : "",
		.deadline = deadline,
		.cancel_fd = c->node->cancel_fd,
		.body_max = ANSWER_MAX,
		.tls = { .ca = buf_str(&c->ca),
			 .cert = c->cert.len ? buf_str(&c->cert) : NULL,
			 .key = c->key.len ? buf_str(&c->key) : NULL },
	};
	int failed = http_do(&request, answer, err);
	node_tunnel_close(c->node);
	return failed;
}

int apiserver_get(struct apiserver_client *c, const char *path, uint64_t deadline,
		  struct http_answer *answer, struct err *err)
{
	return send_request(c, path, NULL, NULL, deadline, answer, err);
}

int apiserver_list(struct apiserver_client *c, const char *path, uint64_t deadline,
		   struct http_answer *answer, struct err *err)
{
	static const char *const headers[] = {
		"accept: application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1", NULL
	};

	return send_request(c, path, headers, NULL, deadline, answer, err);
}

int apiserver_post(struct apiserver_client *c, const char *path, const char *object,
		   uint64_t deadline, struct http_answer *answer, struct err *err)
{
	return send_request(c, path, argv("content-type: application/json"), object, deadline,
			    answer, err);
}
