#include "kube/readdress.h"

#include "base/buf.h"

#include <ctype.h>

/* A colon continues an IPv6 address; after any other it begins the port. */
static bool continues(char c, const char *word)
{
	return isalnum((unsigned char)c) || (c == ':' && strchr(word, ':'));
}

static bool stands_at(const char *text, const char *at, const char *word)
{
	const size_t len = word ? strlen(word) : 0;

	if (!len || strncmp(at, word, len) != 0)
		return false;
	if (at > text && (at[-1] == '.' || continues(at[-1], word)))
		return false;
	return !continues(at[len + (at[len] == '.' || at[len] == '-')], word);
}

char *readdress(struct arena *arena, const char *text, const struct replacement list[],
		size_t count)
{
	scoped(buf) struct buf out = BUF_SECRET(SIZE_MAX / 4);

	for (const char *at = text; *at;) {
		size_t i = 0;
		while (i < count && !stands_at(text, at, list[i].from))
			i++;
		if (i < count)
			buf_adds(&out, list[i].to);
		else
			buf_add(&out, at, 1);
		at += i < count ? strlen(list[i].from) : 1;
	}
	return arena_strdup(arena, buf_str(&out));
}
