#include "plugin/run/report/html.h"

#include "base/mem.h"
#include "plugin/cli/output.h"

#include <stdarg.h>
#include <stdio.h>

static void html_append(struct html *html, const char *text, size_t len)
{
	html->failed = html->failed || buf_add(html->out, text, len);
}

void html_raw(struct html *html, const char *markup)
{
	html_append(html, markup, strlen(markup));
}

void html_rawf(struct html *html, const char *fmt, ...)
{
	char chunk[1024];
	va_list ap;

	va_start(ap, fmt);
	int len = vsnprintf(chunk, sizeof(chunk), fmt, ap);
	va_end(ap);
	if (len < 0 || (size_t)len >= sizeof(chunk))
		html->failed = true;
	else
		html_append(html, chunk, (size_t)len);
}

void html_text(struct html *html, const char *text)
{
	static const char *const entities[256] = {
		['&'] = "&amp;", ['<'] = "&lt;", ['>'] = "&gt;", ['"'] = "&quot;", ['\''] = "&#39;"
	};
	size_t size = text ? 2 * strlen(text) + 4 : 4;
	scoped(mem) char *safe = mem_alloc(size);

	escape_text(text ? text : "", true, safe, size);
	for (const char *at = safe; *at; at++) {
		const char *entity = entities[(unsigned char)*at];
		if (entity)
			html_raw(html, entity);
		else
			html_append(html, at, 1);
	}
}

void html_print(struct html *html, const char *fmt, ...)
{
	const char *value;
	va_list ap;

	va_start(ap, fmt);
	while ((value = strstr(fmt, "%s"))) {
		html_append(html, fmt, (size_t)(value - fmt));
		html_text(html, va_arg(ap, const char *));
		fmt = value + 2;
	}
	va_end(ap);
	html_raw(html, fmt);
}
