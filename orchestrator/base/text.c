#include "base/text.h"

#include "base/mem.h"

#include <stdio.h>

bool text_same(const char *a, const char *b)
{
	return a && b ? strcmp(a, b) == 0 : a == b;
}

bool text_among(const char *word, const char *words)
{
	scoped(mem) char *spaced = mem_printf(" %s ", word);

	return strstr(words, spaced) != NULL;
}

bool text_ends(const char *text, const char *with)
{
	size_t len = strlen(text), size = strlen(with);

	return len >= size && strcmp(text + len - size, with) == 0;
}

bool text_is_printable(const char *text)
{
	for (; *text; text++)
		if ((unsigned char)*text < ' ' || *text == 0x7f)
			return false;
	return true;
}

const char *text_last(const char *text, size_t len, char c)
{
	while (len && text[len - 1] != c)
		len--;
	return len ? text + len - 1 : NULL;
}

bool text_is_loopback(const char *place)
{
	size_t len = *place == '[' ? strcspn(place, "]") + 1 : strcspn(place, ":/");

	if (memchr(place, '@', strcspn(place, "/"))) /* "localhost:x@evil" is not loopback */
		return false;
	if (strcmp(place, "::1") == 0 || (len == 5 && strncmp(place, "[::1]", 5) == 0))
		return true;
	if (len == 9 && strncasecmp(place, "localhost", 9) == 0)
		return true;
	return strncmp(place, "127.", 4) == 0 && strspn(place, "0123456789.") == len;
}

size_t text_minor_len(const char *version)
{
	static const char digits[] = "0123456789";
	size_t major = version ? strspn(version, digits) : 0;
	size_t minor = major && version[major] == '.' ? strspn(version + major + 1, digits) : 0;

	return minor && major + 1 + minor <= 9 ? major + 1 + minor : 0;
}

bool text_minor_differs(const char *a, const char *b)
{
	size_t len = text_minor_len(a), size = text_minor_len(b);

	return len && size && (len != size || memcmp(a, b, len) != 0);
}

int parse_uint(const char *text, uint64_t max, uint64_t *out)
{
	uint64_t value = 0;

	if (!*text)
		return -1;
	for (; *text; text++) {
		if (*text < '0' || *text > '9')
			return -1;
		uint64_t digit = (uint64_t)(*text - '0');
		if (value > (max - digit) / 10 || digit > max)
			return -1;
		value = value * 10 + digit;
	}
	*out = value;
	return 0;
}

unsigned url_port(const char *url)
{
	const char *colon = url ? strrchr(url, ':') : NULL;
	uint64_t port;

	if (!colon)
		return 0;
	scoped(mem) char *digits = mem_printf("%.*s", (int)strcspn(colon + 1, "/,"), colon + 1);
	return parse_uint(digits, 65535, &port) ? 0 : (unsigned)port;
}

char *url_host(const char *url)
{
	const char *host = strstr(url, "//");

	host = host ? host + 2 : url;
	if (*host != '[')
		return mem_printf("%.*s", (int)strcspn(host, ":/,"), host);
	host++;
	return mem_printf("%.*s", (int)strcspn(host, "]"), host);
}

bool text_is_address(const char *host)
{
	return strchr(host, ':') || (*host && !host[strspn(host, "0123456789.")]);
}

char *size_text(uint64_t bytes, char out[16])
{
	static const char *const units[] = { "", "Ki", "Mi", "Gi", "Ti", "Pi" };
	double value = (double)bytes;
	size_t unit = 0;

	while (value >= 1024 && unit < 5) {
		value /= 1024;
		unit++;
	}
	if (unit >= 3 && value < 10)
		snprintf(out, 16, "%.1f%s", value, units[unit]);
	else
		snprintf(out, 16, "%.0f%s", value, units[unit]);
	return out;
}
