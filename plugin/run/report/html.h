/*
 * html: writes a page, chunk by chunk, into a buffer.  Text from outside must go through
 * html_print() or html_text().
 */
#pragma once

#include "base/buf.h"

struct html {
	struct buf *out;
	bool failed; /* something did not fit; nothing is added after it */
};

/* Appends without escaping: only for string literals and numbers. */
void html_raw(struct html *html, const char *markup);
void html_rawf(struct html *html, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

/* Appends the markup `fmt`, escaping each %s argument.  No other conversion is supported. */
void html_print(struct html *html, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

/* Appends text, escaped by escape_text() and for HTML, including attributes.  NULL is allowed. */
void html_text(struct html *html, const char *text);
