/*
 * The only file that knows libcurl.  The request runs in a curl multi handle, because only that
 * lets us wait for the carrier and the cancel pipe at the same time.  SIGPIPE is ignored by the
 * whole program: CURLOPT_NOSIGNAL leaves that to us.
 */
#include "base/http.h"

#include "base/mem.h"

#include <curl/curl.h>
#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum { POLL_MS = 1000, STOP_MS = 100, HEADERS_MAX = 256 * 1024, ATTEMPTS_MAX = 3 };

/* A firewall may forget an idle connection, and a request on that would hang. */
enum { POOL_MAX = 64, IDLE_S = 20 };

/* A multi handle owns its connections, and serves one thread at a time. */
struct http_pool {
	pthread_mutex_t lock;
	CURLM *idle[POOL_MAX];
	size_t count;
};

/* One connection that may get to carry the request: see http_request.reconnect_ms. */
struct attempt {
	struct exchange *exchange;
	CURL *easy;
	char error[CURL_ERROR_SIZE];
};

struct exchange {
	const struct http_request *request;
	struct http_answer *answer;
	struct err *err;
	bool aborted; /* a callback set err and aborted the transfer */
	size_t header_bytes;
	uint64_t last_byte; /* time when a byte was last received or sent */
	curl_off_t sent;    /* bytes of the body, at the last call of on_progress */
	/* End of the grace period after a cancel; 0: not cancelled. */
	uint64_t cancelled_until;
	struct attempt attempts[ATTEMPTS_MAX];
	size_t attempt_count;
	uint64_t began;
	bool connected; /* an attempt has finished its handshakes */
	/* Those of the attempt that has connected; until then, of the first. */
	CURL *easy;
	const char *error;
	struct curl_slist *headers, *connect_to;
	bool ended; /* the transfer of `easy` */
	CURLcode result;
};

void http_init(void)
{
	if (curl_global_init(CURL_GLOBAL_DEFAULT))
		abort();
}

struct http_pool *http_pool_new(void)
{
	struct http_pool *pool = mem_zalloc(sizeof(*pool));

	pthread_mutex_init(&pool->lock, NULL);
	return pool;
}

void http_pool_free(struct http_pool *pool)
{
	if (!pool)
		return;
	while (pool->count)
		curl_multi_cleanup(pool->idle[--pool->count]);
	pthread_mutex_destroy(&pool->lock);
	free(pool);
}

static CURLM *pool_take(struct http_pool *pool)
{
	CURLM *multi = NULL;

	if (pool) {
		pthread_mutex_lock(&pool->lock);
		multi = pool->count ? pool->idle[--pool->count] : NULL;
		pthread_mutex_unlock(&pool->lock);
	}
	return multi ? multi : curl_multi_init();
}

static void pool_return(struct http_pool *pool, CURLM *multi)
{
	bool is_kept = false;

	if (pool) {
		pthread_mutex_lock(&pool->lock);
		is_kept = pool->count < POOL_MAX;
		if (is_kept)
			pool->idle[pool->count++] = multi;
		pthread_mutex_unlock(&pool->lock);
	}
	if (!is_kept)
		curl_multi_cleanup(multi);
}

void http_answer_release(struct http_answer *answer)
{
	buf_release(&answer->body);
}

static size_t on_body(char *data, size_t size, size_t n, void *arg)
{
	struct exchange *x = arg;
	size_t len = size * n;
	long status = 0;

	curl_easy_getinfo(x->easy, CURLINFO_RESPONSE_CODE, &status);
	if (x->request->on_body && (status < 300 || !x->request->keep_refusals)) {
		int failed = x->request->on_body(x->request->arg, data, len, x->err);
		x->last_byte = now_ms(); /* time spent in the callback is not a stall */
		if (!failed)
			return len;
	} else if (!buf_add(&x->answer->body, data, len)) {
		return len;
	} else {
		err_set(x->err, ERR_KUBE, "the response is larger than %zu bytes",
			x->request->body_max);
	}
	x->aborted = true;
	return 0;
}

/* grpc-message is percent-encoded (gRPC over HTTP/2, "Status-Message"). */
static void keep_grpc_message(struct exchange *x, const char *value, size_t len)
{
	int decoded = 0;
	char *text = len ? curl_easy_unescape(x->easy, value, (int)len, &decoded) : NULL;

	snprintf(x->answer->grpc_message, sizeof(x->answer->grpc_message), "%.*s", decoded,
		 text ? text : "");
	curl_free(text);
}

/* Upload progress counts as traffic: the server is silent until the upload ends. */
static int on_progress(void *arg, curl_off_t down, curl_off_t got, curl_off_t up, curl_off_t sent)
{
	struct exchange *x = arg;

	(void)down, (void)got, (void)up;
	if (sent != x->sent)
		x->last_byte = now_ms();
	x->sent = sent;
	return 0;
}

/*
 * A line that begins with "HTTP/" starts a new answer, after "100 Continue" for example: the
 * headers of the earlier one do not count.
 */
static void capture_header(struct exchange *x, const char *line, size_t name, const char *value,
			   size_t len)
{
	bool first = name > 5 && strncasecmp(line, "HTTP/", 5) == 0;

	for (struct http_requested_header *at = x->request->headers_to_keep; at && at->name; at++) {
		if (first)
			at->value[0] = '\0';
		else if (strlen(at->name) == name && strncasecmp(line, at->name, name) == 0)
			snprintf(at->value, sizeof(at->value), "%.*s", (int)len, value);
	}
}

/* curl calls this for trailers, too. */
static size_t on_header(char *data, size_t size, size_t n, void *arg)
{
	struct exchange *x = arg;
	size_t len = size * n, name = 0;

	x->last_byte = now_ms();
	x->header_bytes += len;
	if (x->header_bytes > HEADERS_MAX) {
		err_set(x->err, ERR_KUBE, "the response headers are larger than %d bytes",
			HEADERS_MAX);
		x->aborted = true;
		return 0;
	}
	while (name < len && data[name] != ':')
		name++;
	size_t start = name + 1, end = len;
	while (start < end && data[start] == ' ')
		start++;
	while (end > start && strchr("\r\n ", data[end - 1]))
		end--;
	capture_header(x, data, name, end > start ? data + start : "",
		       end > start ? end - start : 0);
	if (name == 11 && strncasecmp(data, "grpc-status", 11) == 0 && end > start &&
	    end - start < 4) {
		scoped(mem) char *digits = mem_printf("%.*s", (int)(end - start), data + start);
		uint64_t code;
		x->answer->grpc_status = parse_uint(digits, 999, &code) ? 2 : (int)code;
	} else if (name == 12 && strncasecmp(data, "grpc-message", 12) == 0) {
		keep_grpc_message(x, data + start, end - start);
	}
	return len;
}

static CURLcode set_blob(CURL *easy, CURLoption option, const char *pem)
{
	struct curl_blob blob = { .data = (void *)(uintptr_t)pem,
				  .len = strlen(pem),
				  .flags = CURL_BLOB_NOCOPY };

	return blob.len ? curl_easy_setopt(easy, option, &blob) : CURLE_BAD_FUNCTION_ARGUMENT;
}

/* Returns the path of the system's CA bundle, or NULL if there is none. */
static const char *find_system_cas(void)
{
	const char *const files[] = { getenv("SSL_CERT_FILE"),
				      "/etc/ssl/certs/ca-certificates.crt", /* Debian, Alpine */
				      "/etc/pki/tls/certs/ca-bundle.crt",   /* Red Hat */
				      "/etc/ssl/ca-bundle.pem",             /* SUSE */
				      "/etc/ssl/cert.pem" };                /* macOS */

	for (size_t i = 0; i < LENGTH(files); i++)
		if (files[i] && !access(files[i], R_OK))
			return files[i];
	return NULL;
}

static int set_tls(struct exchange *x)
{
	const struct http_tls *tls = &x->request->tls;
	CURLcode failed = CURLE_OK;

	curl_easy_setopt(x->easy, CURLOPT_SSLVERSION, CURL_SSLVERSION_TLSv1_2);
	curl_easy_setopt(x->easy, CURLOPT_KEYPASSWD, ""); /* prevents OpenSSL's password prompt */
	if (tls->ca) {
		curl_easy_setopt(x->easy, CURLOPT_CAINFO, NULL);
		curl_easy_setopt(x->easy, CURLOPT_CAPATH, NULL);
		failed = set_blob(x->easy, CURLOPT_CAINFO_BLOB, tls->ca);
	} else {
		curl_easy_setopt(x->easy, CURLOPT_CAINFO, find_system_cas());
	}
	if (!failed && tls->cert && tls->key) {
		failed = set_blob(x->easy, CURLOPT_SSLCERT_BLOB, tls->cert);
		if (!failed)
			failed = set_blob(x->easy, CURLOPT_SSLKEY_BLOB, tls->key);
	}
	if (tls->skip_verify) {
		curl_easy_setopt(x->easy, CURLOPT_SSL_VERIFYPEER, 0L);
		curl_easy_setopt(x->easy, CURLOPT_SSL_VERIFYHOST, 0L);
	}
	return failed ? err_set(x->err, ERR_CONFIG,
				"a CA, a client certificate or its key cannot be used: %s",
				curl_easy_strerror(failed))
		      : 0;
}

/*
 * curl verifies the certificate for the URL's host.  So the URL gets the wanted name, and
 * CURLOPT_CONNECT_TO the real host.
 */
static int set_server_name(struct exchange *x)
{
	const struct http_request *request = x->request;
	CURLU *url = curl_url();
	char *host = NULL, *port = NULL, *complete = NULL;
	int failed = 0;

	if (!url)
		abort();
	if (!curl_url_set(url, CURLUPART_URL, request->url, 0) &&
	    !curl_url_get(url, CURLUPART_HOST, &host, 0) &&
	    !curl_url_get(url, CURLUPART_PORT, &port, CURLU_DEFAULT_PORT) &&
	    !curl_url_set(url, CURLUPART_HOST, request->tls.server_name, 0) &&
	    !curl_url_get(url, CURLUPART_URL, &complete, 0)) {
		scoped(mem) char *to = mem_printf("::%s:%s", host, port);
		scoped(mem) char *header = mem_printf("Host: %s:%s", host, port);
		x->connect_to = curl_slist_append(NULL, to);
		x->headers = curl_slist_append(x->headers, header);
		curl_easy_setopt(x->easy, CURLOPT_URL, complete);
	} else {
		failed = err_set(x->err, ERR_CONFIG, "invalid URL or TLS server name \"%s\"",
				 request->tls.server_name);
	}
	curl_free(host);
	curl_free(port);
	curl_free(complete);
	curl_url_cleanup(url);
	return failed;
}

/* The carrier only accepts a connection from local_socket_client(). */
static curl_socket_t open_local(void *arg, curlsocktype purpose, struct curl_sockaddr *address)
{
	(void)purpose;
	(void)address;
	return local_socket_client(arg);
}

static int set_url(struct exchange *x)
{
	const struct http_request *request = x->request;

	if (!request->tls.server_name)
		curl_easy_setopt(x->easy, CURLOPT_URL, request->url);
	else if (set_server_name(x))
		return -1;
	if (request->carrier) {
		const struct local_socket *local = request->carrier->local;
		scoped(mem) char *to = mem_printf("::127.0.0.1:%u", ntohs(local->address.sin_port));
		curl_slist_free_all(x->connect_to);
		x->connect_to = curl_slist_append(NULL, to);
	}
	curl_easy_setopt(x->easy, CURLOPT_CONNECT_TO, x->connect_to);
	return 0;
}

static int set_request(struct exchange *x)
{
	const struct http_request *request = x->request;
	CURL *easy = x->easy;

	for (size_t i = 0; request->headers && request->headers[i]; i++) {
		const char *header = request->headers[i];
		/* A line break would allow header injection. */
		if (strpbrk(header, "\r\n"))
			return err_set(x->err, ERR_CONFIG, "the %.*s header contains a line break",
				       (int)strcspn(header, ":"), header);
		x->headers = curl_slist_append(x->headers, header);
	}
	if (set_url(x) || set_tls(x))
		return -1;
	curl_easy_setopt(easy, CURLOPT_HTTPHEADER, x->headers);
	curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
	curl_easy_setopt(easy, CURLOPT_MAXAGE_CONN, (long)IDLE_S);
	curl_easy_setopt(easy, CURLOPT_PROTOCOLS_STR, "http,https");
	curl_easy_setopt(easy, CURLOPT_CUSTOMREQUEST, request->method);
	if (strcmp(request->method, "HEAD") == 0)
		curl_easy_setopt(easy, CURLOPT_NOBODY, 1L);
	if (request->body) {
		curl_easy_setopt(easy, CURLOPT_POST, 1L);
		curl_easy_setopt(easy, CURLOPT_POSTFIELDS, request->body);
		curl_easy_setopt(easy, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)request->body_len);
	}
	if (request->http2)
		curl_easy_setopt(easy, CURLOPT_HTTP_VERSION,
				 strncmp(request->url, "https:", 6) == 0
					 ? (long)CURL_HTTP_VERSION_2TLS
					 : (long)CURL_HTTP_VERSION_2_PRIOR_KNOWLEDGE);
	curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, on_body);
	curl_easy_setopt(easy, CURLOPT_WRITEDATA, x);
	curl_easy_setopt(easy, CURLOPT_HEADERFUNCTION, on_header);
	curl_easy_setopt(easy, CURLOPT_HEADERDATA, x);
	curl_easy_setopt(easy, CURLOPT_XFERINFOFUNCTION, on_progress);
	curl_easy_setopt(easy, CURLOPT_XFERINFODATA, x);
	curl_easy_setopt(easy, CURLOPT_NOPROGRESS, 0L);
	curl_easy_setopt(easy, CURLOPT_BUFFERSIZE, 64 * 1024L);
	if (request->proxy) {
		curl_easy_setopt(easy, CURLOPT_PROXY, request->proxy);
		curl_easy_setopt(easy, CURLOPT_NOPROXY, ""); /* overrides $NO_PROXY */
	}
	if (request->carrier) {
		curl_easy_setopt(easy, CURLOPT_PROXY, "");
		curl_easy_setopt(easy, CURLOPT_OPENSOCKETFUNCTION, open_local);
		curl_easy_setopt(easy, CURLOPT_OPENSOCKETDATA, request->carrier->local);
	}
	return 0;
}

/* curl calls this just before it sends the request.  Only one attempt may. */
static int on_connected(void *arg, char *address, char *own_address, int port, int own_port)
{
	const struct attempt *attempt = arg;
	struct exchange *x = attempt->exchange;

	(void)address, (void)own_address, (void)port, (void)own_port;
	if (x->connected && x->easy != attempt->easy)
		return CURL_PREREQFUNC_ABORT;
	x->connected = true;
	x->easy = attempt->easy;
	x->error = attempt->error;
	return CURL_PREREQFUNC_OK;
}

/* Takes over `easy`. */
static struct attempt *add_attempt(struct exchange *x, CURL *easy)
{
	struct attempt *attempt = &x->attempts[x->attempt_count++];

	if (!easy)
		abort();
	*attempt = (struct attempt){ .exchange = x, .easy = easy };
	curl_easy_setopt(easy, CURLOPT_ERRORBUFFER, attempt->error);
	curl_easy_setopt(easy, CURLOPT_PREREQFUNCTION, on_connected);
	curl_easy_setopt(easy, CURLOPT_PREREQDATA, attempt);
	curl_easy_setopt(easy, CURLOPT_PRIVATE, x);
	return attempt;
}

/* The time for DNS does not count: another connection would not make it faster. */
static bool needs_another_attempt(const struct exchange *x)
{
	curl_off_t dns_us = 0;

	if (!x->request->reconnect_ms || x->connected || x->attempt_count == ATTEMPTS_MAX)
		return false;
	curl_easy_getinfo(x->easy, CURLINFO_NAMELOOKUP_TIME_T, &dns_us);
	return dns_us && now_ms() >= x->began + (uint64_t)dns_us / 1000 +
					     x->attempt_count * x->request->reconnect_ms;
}

/* Notes the end of each exchange's `easy`.  The other attempts' results do not matter. */
static void note_ended(CURLM *multi)
{
	const CURLMsg *message;
	int queued;

	while ((message = curl_multi_info_read(multi, &queued))) {
		char *exchange = NULL;
		curl_easy_getinfo(message->easy_handle, CURLINFO_PRIVATE, &exchange);
		struct exchange *x = (void *)exchange;
		if (message->easy_handle == x->easy) {
			x->ended = true;
			x->result = message->data.result;
		}
	}
}

/* Waits for curl's sockets, the carrier's and the cancel pipe; checks all limits. */
static int wait_for_any(struct exchange *x, CURLM *multi)
{
	const struct http_request *request = x->request;
	struct curl_waitfd fds[5];
	struct pollfd carrier_fds[4];
	int n = request->carrier ? request->carrier->fds(request->carrier->arg, carrier_fds) : 0;
	unsigned count = 0;

	for (int i = 0; i < n; i++) {
		short events = 0;
		if (carrier_fds[i].events & POLLIN)
			events |= CURL_WAIT_POLLIN;
		if (carrier_fds[i].events & POLLOUT)
			events |= CURL_WAIT_POLLOUT;
		fds[count++] = (struct curl_waitfd){ carrier_fds[i].fd, events, 0 };
	}
	const bool can_cancel = request->cancel_fd >= 0 && !x->cancelled_until;
	if (can_cancel)
		fds[count++] = (struct curl_waitfd){ request->cancel_fd, CURL_WAIT_POLLIN, 0 };
	int left = ms_until(request->deadline), max_wait = request->stopped ? STOP_MS : POLL_MS;
	if (curl_multi_poll(multi, fds, count, left < max_wait ? left : max_wait, NULL))
		return err_set(x->err, ERR_BUG, "curl_multi_poll failed");
	if ((can_cancel && fds[count - 1].revents) ||
	    (request->stopped && *request->stopped && !x->cancelled_until))
		x->cancelled_until = deadline_in(request->cancel_ms);
	if (x->cancelled_until && now_ms() >= x->cancelled_until)
		return err_set(x->err, ERR_CANCELLED, "interrupted");
	if (now_ms() >= request->deadline)
		err_set(x->err, ERR_TIMEOUT, "no answer in time");
	else if (request->stall_ms && now_ms() - x->last_byte > request->stall_ms)
		err_set(x->err, ERR_TIMEOUT, "the server sent nothing for %llu s",
			(unsigned long long)request->stall_ms / 1000);
	else
		return 0;
	return err_because(x->err, CAUSE_NO_ANSWER);
}

/* Serves curl and the carrier until the transfer has ended. */
static int run_transfer(struct exchange *x, CURLM *multi)
{
	const struct http_carrier *carrier = x->request->carrier;
	int running;

	while (!x->ended) {
		if (carrier && carrier->step(carrier->arg, x->err))
			return -1;
		if (needs_another_attempt(x))
			curl_multi_add_handle(multi,
					      add_attempt(x, curl_easy_duphandle(x->easy))->easy);
		if (curl_multi_perform(multi, &running))
			return err_set(x->err, ERR_BUG, "curl_multi_perform failed");
		note_ended(multi);
		if (x->aborted || x->ended)
			break;
		/* pass on what curl has just written before we wait */
		if ((carrier && carrier->step(carrier->arg, x->err)) || wait_for_any(x, multi))
			return -1;
	}
	return x->aborted ? -1 : 0;
}

/* Whether the connection was not made or broke; refused certificates are not among these. */
static bool is_connection_error(CURLcode result)
{
	static const CURLcode list[] = { CURLE_COULDNT_RESOLVE_HOST, CURLE_COULDNT_CONNECT,
					 CURLE_PARTIAL_FILE,         CURLE_GOT_NOTHING,
					 CURLE_SEND_ERROR,           CURLE_RECV_ERROR,
					 CURLE_SEND_FAIL_REWIND,     CURLE_HTTP2,
					 CURLE_HTTP2_STREAM,         CURLE_OPERATION_TIMEDOUT };

	for (size_t i = 0; i < LENGTH(list); i++)
		if (list[i] == result)
			return true;
	return false;
}

/*
 * Sets err to curl's message, which names the host but no headers. Adds errno for a failed
 * connection, because curl omits the reason ("connection refused").
 */
static int report_error(struct exchange *x, CURLcode result)
{
	const char *text = x->error[0] ? x->error : curl_easy_strerror(result);
	long number = 0;

	x->answer->broken = is_connection_error(result);
	/* curl's message quotes the URL, which may contain a password. */
	if (strncmp(x->error, "Unsupported proxy", 17) == 0)
		return err_set(
			x->err, ERR_CONFIG,
			"invalid proxy URL: expected http://host:port or socks5://host:port");
	if (result == CURLE_COULDNT_CONNECT &&
	    !curl_easy_getinfo(x->easy, CURLINFO_OS_ERRNO, &number) && number) {
		x->answer->refused = number == ECONNREFUSED;
		errno = (int)number;
		return err_errno(x->err, ERR_KUBE, "%s", text);
	}
	err_set(x->err, result == CURLE_OPERATION_TIMEDOUT ? ERR_TIMEOUT : ERR_KUBE, "%s", text);
	if (result == CURLE_PEER_FAILED_VERIFICATION && !x->request->tls.ca && !find_system_cas())
		err_hint(x->err, "no CA bundle found on the local machine: set SSL_CERT_FILE=FILE");
	return err_because(x->err, x->err->code == ERR_TIMEOUT ? CAUSE_NO_ANSWER : CAUSE_NONE);
}

static int read_status(struct exchange *x)
{
	long version = CURL_HTTP_VERSION_NONE;

	curl_easy_getinfo(x->easy, CURLINFO_RESPONSE_CODE, &x->answer->status);
	curl_easy_getinfo(x->easy, CURLINFO_HTTP_VERSION, &version);
	if (x->request->http2 && version != CURL_HTTP_VERSION_2)
		return err_set(x->err, ERR_KUBE, "the server does not speak HTTP/2");
	return 0;
}

static void exchange_begin(struct exchange *x, const struct http_request *request,
			   struct http_answer *answer, struct err *err)
{
	*x = (struct exchange){ .request = request,
				.answer = answer,
				.err = err,
				.began = now_ms(),
				.last_byte = now_ms() };
	*answer = (struct http_answer){ .grpc_status = -1 };
	for (struct http_requested_header *at = request->headers_to_keep; at && at->name; at++)
		at->value[0] = '\0';
	answer->body = (struct buf){ .max = request->body_max, .secret = request->secret };
	x->easy = add_attempt(x, curl_easy_init())->easy;
	x->error = x->attempts[0].error;
}

static void exchange_end(struct exchange *x, CURLM *multi)
{
	for (size_t i = 0; i < x->attempt_count; i++) {
		curl_multi_remove_handle(multi, x->attempts[i].easy);
		curl_easy_cleanup(x->attempts[i].easy);
	}
	for (struct curl_slist *at = x->headers; at; at = at->next)
		mem_wipe(at->data, strlen(at->data)); /* headers may contain credentials */
	curl_slist_free_all(x->headers);
	curl_slist_free_all(x->connect_to);
}

int http_do_all(const struct http_request requests[], struct http_answer answers[], size_t count,
		struct err *err)
{
	struct exchange *all = mem_alloc(count * sizeof(*all));
	struct http_pool *pool = count == 1 ? requests->pool : NULL;
	CURLM *multi = pool_take(pool);
	int failed = 0;

	if (!multi)
		abort();
	if (count > 1)
		curl_multi_setopt(multi, CURLMOPT_MAX_HOST_CONNECTIONS, 1L);
	for (size_t i = 0; i < count; i++) {
		exchange_begin(&all[i], &requests[i], &answers[i], err);
		curl_easy_setopt(all[i].easy, CURLOPT_PIPEWAIT, (long)(count > 1));
		failed = failed ? failed : set_request(&all[i]);
		if (!failed)
			curl_multi_add_handle(multi, all[i].easy);
	}
	for (struct exchange *x = all; x < all + count && !failed; x++)
		failed = run_transfer(x, multi) ||
			 (x->result != CURLE_OK ? report_error(x, x->result) : read_status(x));
	for (size_t i = 0; i < count; i++)
		exchange_end(&all[i], multi);
	pool_return(failed ? NULL : pool, multi);
	free(all);
	return failed ? -1 : 0;
}

int http_do(const struct http_request *request, struct http_answer *answer, struct err *err)
{
	return http_do_all(request, answer, 1, err);
}
