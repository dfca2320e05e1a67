#include "store/azure/azure_sas.h"

#include "store/s3/s3_xml.h"
#include "store/store.h"

#define LOWER_CASE "abcdefghijklmnopqrstuvwxyz"
#define PLACE_CHARACTERS LOWER_CASE "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_:[]/"
#define QUERY_CHARACTERS PLACE_CHARACTERS "%&=+,~"

/* The decoded value of a parameter; "" if there is none. */
static const char *parameter(struct arena *arena, const char *query, const char *name)
{
	const char *start = arena_printf(arena, "&%s=", name);
	const char *at = strstr(arena_printf(arena, "&%s", query), start);

	if (!at)
		return "";
	at += strlen(start);
	char *value = arena_strndup(arena, at, strcspn(at, "&"));
	return store_percent_decode(value) < 0 ? "" : value;
}

/* Azure takes a time without its seconds, and a date alone, too. */
static uint64_t read_expiry(struct arena *arena, const char *text)
{
	const char *const forms[] = { text, arena_printf(arena, "%.16s:00Z", text),
				      arena_printf(arena, "%sT00:00:00Z", text) };
	uint64_t at;

	for (size_t i = 0; i < LENGTH(forms); i++)
		if (!s3_time_iso(forms[i], &at))
			return at;
	return 0;
}

/* An emulator has no host name for each account, so there the path begins with the account. */
static int set_path(struct arena *arena, const char *host, const char *container,
		    struct azure_sas *sas, struct err *err)
{
	const char *path = host + strcspn(host, "/"), *rest = path;
	scoped(mem) char *name = url_host(sas->base);

	if (*rest && (text_is_loopback(host) || text_is_address(name)))
		rest += 1 + strcspn(rest + 1, "/");
	sas->path = arena_printf(arena, "%.*s/%s", (int)(rest - path), path, container);
	if (!*rest || text_same(rest + 1, container))
		return 0;
	err_set(err, ERR_CONFIG,
		AZURE_SAS_VARIABLE " is for \"%.100s\", not for the container \"%s\"", rest + 1,
		container);
	return err_hint(err, "use the SAS URL of that container or of its storage account; the "
			     "store is azure://CONTAINER/PREFIX");
}

static int refuse(const char *why, struct err *err)
{
	err_set(err, ERR_CONFIG, AZURE_SAS_VARIABLE " %s", why);
	return err_hint(
		err,
		"it has the form https://ACCOUNT.blob.core.windows.net/CONTAINER?sv=...&sig=...; "
		"a shell needs quotes around it, and kubectl's --from-env-file takes none");
}

int azure_sas_parse(struct arena *arena, const char *url, const char *container,
		    struct azure_sas *out, struct err *err)
{
	const bool has_tls = strncmp(url, "https://", 8) == 0;
	size_t len = strspn(url, PLACE_CHARACTERS);

	if ((!has_tls && strncmp(url, "http://", 7) != 0) || url[len] != '?')
		return refuse("is not a URL with a query", err);
	const char *query = url + len + 1, *end = query + strspn(query, QUERY_CHARACTERS);
	if (end[strspn(end, " \r\n")]) /* a Secret that was made from a file ends with a newline */
		return refuse("has a character that no SAS has", err);
	struct azure_sas sas = { .token = arena_strndup(arena, query, (size_t)(end - query)) };
	if (!*parameter(arena, sas.token, "sig"))
		return refuse("has no signature", err);
	const size_t scheme = has_tls ? 8 : 7;
	while (len > scheme && url[len - 1] == '/')
		len--;
	const char *host = arena_strndup(arena, url + scheme, len - scheme);
	if (!has_tls && !text_is_loopback(host))
		return refuse("must begin with https://, because each request has the signature",
			      err);
	sas.base = arena_strndup(arena, url, scheme + strcspn(host, "/"));
	const char *permissions = parameter(arena, sas.token, "sp");
	sas.permissions = arena_strndup(arena, permissions, strspn(permissions, LOWER_CASE));
	sas.until = read_expiry(arena, parameter(arena, sas.token, "se"));
	if (set_path(arena, host, container, &sas, err))
		return -1;
	*out = sas;
	return 0;
}
