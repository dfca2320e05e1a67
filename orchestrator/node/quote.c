#include "node/quote.h"

#include <string.h>

int quote_word(const char *word, struct buf *out)
{
	static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
				    "0123456789-_=+:,./@%";

	if (*word && strspn(word, plain) == strlen(word))
		return buf_adds(out, word);
	if (buf_adds(out, "'"))
		return -1;
	for (const char *at = word; *at; at++)
		if (*at == '\'' ? buf_adds(out, "'\\''") : buf_add(out, at, 1))
			return -1;
	return buf_adds(out, "'");
}

int quote_command(const char *const argv[], const struct quote_how *how, struct buf *out,
		  struct err *err)
{
	if (!argv[0])
		return err_set(err, ERR_BUG, "the command is empty");
	int failed = buf_addf(out, "timeout -k 5 %u%s%s", how->seconds ? how->seconds : 1,
			      how->nice ? " nice -n19" : "", how->ionice ? " ionice -c3" : "");
	for (size_t i = 0; argv[i] && !failed; i++)
		failed = buf_adds(out, " ") || quote_word(argv[i], out);
	if (failed)
		return err_set(err, ERR_BUG, "the command is too long: %s", argv[0]);
	return 0;
}

/* The line itself has no colon after the mark, so its echo is not taken for the end. */
#define MARKS "s=$?; printf %%s:%%03d %s $s; printf %%s:%%03d %s $s >&2"

int quote_line(const char *command, const char *mark, struct buf *out)
{
	return buf_addf(out, "{ %s </dev/null; " MARKS "; }\n", command, mark, mark);
}

int quote_last_line(const char *command, const char *mark, struct buf *out)
{
	return buf_addf(out, "{ :; " MARKS "; read -r s && %s; " MARKS "; exit; }\n", mark, mark,
			command, mark, mark);
}

int quote_watched(const char *command, struct buf *out)
{
	return buf_addf(out,
			"(%s 3<&- & c=$!; { read -r s <&3; kill $c; } >/dev/null 2>&1 & w=$!; "
			"wait $c; s=$?; { kill -9 $w; wait $w; } 2>/dev/null; exit $s) 3<&0",
			command);
}
