/* The rules are those of Go's golang.org/x/net/http/httpproxy. */
#include "kube/proxy.h"

#include <arpa/inet.h>
#include <stdlib.h>

/* Returns the address length in bytes, or 0 if `text` is not an IP address. */
static size_t parse_address(const char *text, unsigned char out[16])
{
	return inet_pton(AF_INET, text, out) == 1    ? 4
	       : inet_pton(AF_INET6, text, out) == 1 ? 16
						     : 0;
}

/* net: "10.0.0.0/8", or one address */
static bool is_in_net(const char *host, const char *net)
{
	unsigned char one[16], other[16];
	size_t len = strcspn(net, "/"), size = parse_address(host, one);
	scoped(mem) char *address = mem_printf("%.*s", (int)len, net);
	uint64_t bits = size * 8;

	if (!size || parse_address(address, other) != size ||
	    (net[len] && parse_uint(net + len + 1, size * 8, &bits)))
		return false;
	for (size_t i = 0; i < bits; i++)
		if ((one[i / 8] ^ other[i / 8]) & (0x80 >> i % 8))
			return false;
	return true;
}

/* "corp" and "*.corp" match a.corp; ".corp" does not match corp itself. */
static bool is_in_domain(const char *host, const char *domain)
{
	if (strncmp(domain, "*.", 2) == 0)
		domain++;
	size_t all = strlen(host), len = strlen(domain);
	return len && len <= all && strcasecmp(host + all - len, domain) == 0 &&
	       (len == all || domain[0] == '.' || host[all - len - 1] == '.');
}

static bool entry_matches(char *entry, const char *host, unsigned port)
{
	uint64_t wanted;

	if (strcmp(entry, "*") == 0 || is_in_net(host, entry))
		return true;
	char *bracket = *entry == '[' ? strchr(entry, ']') : NULL;
	char *colon = strrchr(bracket ? bracket : entry, ':');
	if (colon) {
		if (parse_uint(colon + 1, 65535, &wanted) || wanted != port)
			return false;
		*colon = '\0';
	}
	if (bracket) {
		entry++;
		*bracket = '\0';
	}
	return is_in_net(host, entry) || is_in_domain(host, entry);
}

bool proxy_is_excepted(const char *list, const char *server)
{
	scoped(mem) char *host = url_host(server);
	scoped(mem) char *copy = mem_strdup(list);
	unsigned port = url_port(server);
	char *rest = NULL;

	if (!port)
		port = strncmp(server, "https", 5) == 0 ? 443 : 80;
	for (char *entry = strtok_r(copy, ", \t", &rest); entry;
	     entry = strtok_r(NULL, ", \t", &rest))
		if (entry_matches(entry, host, port))
			return true;
	return false;
}

static const char *find_variable(const char *upper, const char *lower)
{
	const char *value = getenv(upper);

	if (!value || !*value)
		value = getenv(lower);
	return value ? value : "";
}

const char *proxy_find(struct arena *arena, const struct kubeconfig *c)
{
	const char *proxy = c->proxy_url;

	if (!proxy) {
		proxy = c->tls ? find_variable("HTTPS_PROXY", "https_proxy")
			       : find_variable("HTTP_PROXY", "http_proxy");
		if (text_is_loopback(strstr(c->server, "//") + 2) ||
		    proxy_is_excepted(find_variable("NO_PROXY", "no_proxy"), c->server))
			return "";
	}
	/* curl's socks5 would have us resolve the server's name, which only the proxy may know */
	return strncasecmp(proxy, "socks5://", 9) == 0 ? arena_printf(arena, "socks5h%s", proxy + 6)
						       : proxy;
}
