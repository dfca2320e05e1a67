/* text: small helpers for strings, versions and URLs. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <strings.h>

enum { TEXTS_MAX = 32 };

/* The values of a flag that may be given several times. */
struct texts {
	const char *items[TEXTS_MAX];
	size_t count;
};

/* Whether both are the same text, or both NULL. */
bool text_same(const char *a, const char *b);

bool text_ends(const char *text, const char *with);
/* Whether `word` is in `words`, which has a space before and after each: " ok drilled ". */
bool text_among(const char *word, const char *words);

/* Whether the text is free of ASCII control characters. */
bool text_is_printable(const char *text);

/* The last `c` in the first `len` bytes; NULL: there is none. */
const char *text_last(const char *text, size_t len, char c);

/*
 * Whether the host of "host[:port][/path]" is the local machine's loopback; no resolver is asked.
 */
bool text_is_loopback(const char *place);

/* Whether a host, without brackets, is an IPv4 or IPv6 address rather than a name. */
bool text_is_address(const char *host);

/* The length of "3.5" in "3.5.16"; 0 when the text is not a version, or NULL. */
size_t text_minor_len(const char *version);

/* Whether both are versions, of different minor releases ("3.5.16" and "3.6.1"). */
bool text_minor_differs(const char *a, const char *b);

/* The port of a URL ("https://10.0.0.1:2379"); 0: it has none. */
unsigned url_port(const char *url);
/*
 * The host of the first URL in a comma-separated list, without IPv6 brackets. The caller frees it.
 */
char *url_host(const char *url);

/* Parses a decimal number. -1: the text is empty, has a non-digit, or exceeds max. */
int parse_uint(const char *text, uint64_t max, uint64_t *out);

/* "151Mi", "1.2Gi"; "0" for nothing. */
char *size_text(uint64_t bytes, char out[16]); /* returns out */
/* The same for an argument of a call: the text lives until the end of the enclosing block. */
#define SIZE_TEXT(bytes) size_text(bytes, (char[16]){ "" })

/* A boolean flag whose default depends on the situation. */
enum choice { CHOICE_DEFAULT, CHOICE_TRUE, CHOICE_FALSE };
