#include "kube/kube_client.h"

#include "base/base64.h"
#include "base/yaml.h"
#include "kube/proxy.h"

#include <stdlib.h>

enum { KUBECONFIG_MAX = 256 * 1024, ANSWER_MAX = 32 * 1024 * 1024 };
/* For some seconds after a node has died, a load balancer still sends connections to it. */
enum { RECONNECT_MS = 2000 };

struct kube *kube_new(const struct kube_settings *settings, struct err *err)
{
	struct kube *kube = mem_zalloc(sizeof(*kube));

	kube->cancel_fd = -1;
	if (!kubeconfig_load(settings, &kube->config, err))
		return kube;
	free(kube);
	return NULL;
}

struct kube *kube_through_node(struct node *node, const struct apiserver *api, const char *address,
			       uint64_t deadline, struct err *err)
{
	if (!api->ca_file)
		return err_set(err, ERR_CONFIG, "kube-apiserver has no --client-ca-file"), NULL;
	struct kube *kube = mem_alloc(sizeof(*kube));
	struct kubeconfig *c = &kube->config;
	const char *host = api->advertise_address ? api->advertise_address : address;
	const struct node_text files[] = { { api->ca_file, &c->ca },
					   { api->client_cert, &c->cert },
					   { api->client_key, &c->key } };

	*kube = (struct kube){ .config = kubeconfig_empty(), .node = node, .cancel_fd = -1 };
	c->tls = true;
	c->server = arena_printf(c->arena, strchr(host, ':') ? "https://[%s]:%u" : "https://%s:%u",
				 host, api->port);
	/* without a client certificate /readyz still works, as anybody may read it */
	if (!node_read_texts(node, files, api->client_cert && api->client_key ? 3 : 1, deadline,
			     err))
		return kube;
	kube_free(kube);
	return NULL;
}

int kube_login_on_node(struct kube *kube, const char *kubeconfig, uint64_t deadline,
		       struct err *err)
{
	struct kubeconfig *c = &kube->config;
	scoped(buf) struct buf text = BUF_SECRET(KUBECONFIG_MAX);
	struct err unquoted = ERR_INIT; /* a parser's error may quote the key */

	buf_clear(&c->cert);
	buf_clear(&c->key);
	if (node_read(kube->node, kubeconfig, deadline, &text, err))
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

void kube_free(struct kube *kube)
{
	if (kube)
		kubeconfig_release(&kube->config);
	free(kube);
}

void kube_scoped(struct kube **kube)
{
	kube_free(*kube);
}

/* The headers live in the arena, except for Authorization: `login` holds it and gets wiped. */
static const char *const *make_headers(struct arena *arena, const struct kubeconfig *c,
				       const struct kube_request *request, struct buf *login)
{
	size_t count = 0;

	/* Never send credentials without TLS. */
	if (c->tls && (c->token.len || c->password.len))
		buf_addf(login, "Authorization: %s %s", c->token.len ? "Bearer" : "Basic",
			 buf_str(c->token.len ? &c->token : &c->password));
	while (!request->as_self && c->act_as[count])
		count++;
	const char **list = arena_alloc(arena, (count + 4) * sizeof(*list));
	memcpy(list, c->act_as, count * sizeof(*list));
	list[count++] = arena_printf(arena, "Accept: %s",
				     request->accept ? request->accept : "application/json");
	if (request->type)
		list[count++] = arena_printf(arena, "Content-Type: %s", request->type);
	list[count] = login->len ? login->data : NULL;
	return list;
}

static int send_through_node(const struct kube *kube, struct http_request request,
			     struct http_answer *answer, struct err *err)
{
	const char *server = kube->config.server;
	scoped(mem) char *host = url_host(server);
	struct http_carrier carrier;

	*answer = (struct http_answer){ .grpc_status = -1 };
	if (node_tunnel(kube->node, host, url_port(server), request.deadline, &carrier, err))
		return -1;
	request.carrier = carrier.local ? &carrier : NULL;
	request.proxy = "";
	request.cancel_fd = kube->node->cancel_fd;
	request.tls.ca = buf_str(&kube->config.ca); /* never the system's, even if it is empty */
	int failed = http_do(&request, answer, err);
	node_tunnel_close(kube->node);
	return failed;
}

/* In kubectl's words, because people search for them. */
static int explain_connection(const char *server, bool refused, struct err *err)
{
	if (err->code == ERR_CANCELLED)
		return -1;
	if (refused)
		return err_set(err, ERR_KUBE,
			       "The connection to the server %s was refused - did you specify the "
			       "right host or port?",
			       strstr(server, "//") + 2);
	return err_set(err, err->code, "Unable to connect to the server: %.299s", err->text);
}

int kube_do(struct kube *kube, const char *path, const struct kube_request *request,
	    uint64_t deadline, struct http_answer *answer, struct err *err)
{
	static const struct kube_request get = { .method = NULL };
	const struct kubeconfig *c = &kube->config;
	scoped(arena) struct arena *arena = arena_new();
	scoped(buf) struct buf login = BUF_SECRET(2 * 1024 * 1024 + 64);
	size_t len = strlen(c->server);

	while (len && c->server[len - 1] == '/')
		len--;
	request = request ? request : &get;
	struct http_request http = {
		.method = request->method ? request->method : "GET",
		.url = arena_printf(arena, "%.*s%s", (int)len, c->server, path),
		.headers = make_headers(arena, c, request, &login),
		.body = request->body,
		.body_len = request->body && !request->body_len ? strlen(request->body)
								: request->body_len,
		.deadline = deadline,
		.body_max = ANSWER_MAX,
		.secret = true,
		.tls = { .ca = c->ca.len ? buf_str(&c->ca) : NULL,
			 .cert = c->cert.len ? buf_str(&c->cert) : NULL,
			 .key = c->key.len ? buf_str(&c->key) : NULL,
			 .server_name = c->tls_server_name,
			 .skip_verify = c->skip_verify },
	};
	if (kube->node)
		return send_through_node(kube, http, answer, err);
	http.proxy = proxy_find(arena, c);
	http.cancel_fd = kube->cancel_fd;
	http.reconnect_ms = RECONNECT_MS;
	return http_do(&http, answer, err) ? explain_connection(c->server, answer->refused, err)
					   : 0;
}
