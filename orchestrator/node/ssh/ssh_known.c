/* Lines that cannot be read are skipped, as ssh does. */
#include "node/ssh/ssh_known.h"

#include "base/base64.h"
#include "base/digest.h"
#include "base/file.h"
#include "base/mem.h"

#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <libgen.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

enum { LINE_MAX_BYTES = 64 * 1024, HOST_MAX = 300, HASHED_MAX = 128, NEW_LINE_MAX = 4096 };

struct field {
	const char *text;
	size_t len;
};

/* [@revoked | @cert-authority] HOSTS TYPE KEY */
struct known_line {
	bool revoked, authority;
	struct field hosts, type, key;
};

static struct field next_field(const char **at, const char *end)
{
	const char *p = *at;

	while (p < end && (*p == ' ' || *p == '\t'))
		p++;
	struct field field = { .text = p };
	while (p < end && *p != ' ' && *p != '\t' && *p != '\r')
		p++;
	field.len = (size_t)(p - field.text);
	*at = p;
	return field;
}

static bool field_is(struct field field, const char *text)
{
	return field.len == strlen(text) && memcmp(field.text, text, field.len) == 0;
}

static bool parse_line(const char *start, const char *end, struct known_line *out)
{
	const char *at = start;
	struct field first = next_field(&at, end);

	*out = (struct known_line){ 0 };
	if (!first.len || first.text[0] == '#' || end - start > LINE_MAX_BYTES)
		return false;
	if (first.text[0] == '@') {
		out->revoked = field_is(first, "@revoked");
		out->authority = field_is(first, "@cert-authority");
		if (!out->revoked && !out->authority)
			return false;
		first = next_field(&at, end);
	}
	out->hosts = first;
	out->type = next_field(&at, end);
	out->key = next_field(&at, end);
	return out->key.len > 0;
}

/* |1|base64(salt)|base64(HMAC-SHA1(salt, host)) */
static bool hashed_matches(struct field pattern, const char *host)
{
	const char *text = pattern.text + strlen("|1|"), *end = pattern.text + pattern.len;
	const char *bar = memchr(text, '|', (size_t)(end - text));
	scoped(buf) struct buf salt = BUF_INIT(64), want = BUF_INIT(64);
	uint8_t got[SHA1_SIZE];

	if (pattern.len >= HASHED_MAX || !bar || base64_decode(text, (size_t)(bar - text), &salt) ||
	    base64_decode(bar + 1, (size_t)(end - bar - 1), &want) || !salt.len ||
	    want.len != sizeof(got))
		return false;
	hmac_sha1(salt.data, salt.len, host, strlen(host), got);
	return memcmp(got, want.data, sizeof(got)) == 0;
}

static bool pattern_matches(struct field pattern, const char *host)
{
	if (pattern.len >= HOST_MAX)
		return false;
	scoped(mem) char *text = mem_printf("%.*s", (int)pattern.len, pattern.text);
	if (!strpbrk(text, "*?"))
		return strcasecmp(text, host) == 0;
	/* fnmatch() treats brackets as a character class, but in [host]:port they are literal */
	char escaped[2 * HOST_MAX];
	size_t n = 0;
	for (const char *p = text; *p; p++) {
		if (*p == '[' || *p == ']' || *p == '\\')
			escaped[n++] = '\\';
		escaped[n++] = *p;
	}
	escaped[n] = '\0';
	return fnmatch(escaped, host, FNM_CASEFOLD) == 0;
}

/* A negated pattern (!name) that matches decides against the whole line. */
static bool hosts_match(struct field hosts, const char *host)
{
	const char *at = hosts.text, *end = hosts.text + hosts.len;
	bool match = false;

	while (at < end) {
		const char *comma = memchr(at, ',', (size_t)(end - at));
		struct field one = { at, (size_t)((comma ? comma : end) - at) };
		at = comma ? comma + 1 : end;
		if (one.len > 3 && memcmp(one.text, "|1|", 3) == 0) {
			match |= hashed_matches(one, host);
		} else if (one.len > 1 && one.text[0] == '!') {
			struct field rest = { one.text + 1, one.len - 1 };
			if (pattern_matches(rest, host))
				return false;
		} else if (one.len) {
			match |= pattern_matches(one, host);
		}
	}
	return match;
}

/* What is left of a known_hosts text. */
struct reader {
	const char *at, *end;
	size_t number; /* of the line that was read last, from 1 */
};

/* Moves on to the next line of the host.  False: there is none. */
static bool next_line(struct reader *r, const char *host, unsigned port, struct known_line *out)
{
	char name[HOST_MAX];

	if (port == 22 || port == 0)
		snprintf(name, sizeof(name), "%s", host);
	else
		snprintf(name, sizeof(name), "[%s]:%u", host, port);
	while (r->at < r->end) {
		const char *start = r->at, *newline = memchr(start, '\n', (size_t)(r->end - start));

		r->at = newline ? newline + 1 : r->end;
		r->number++;
		if (parse_line(start, newline ? newline : r->end, out) &&
		    hosts_match(out->hosts, name))
			return true;
	}
	return false;
}

enum ssh_known ssh_known_check(const char *text, size_t len, const char *host, unsigned port,
			       const char *key_type, const void *blob, size_t blob_len,
			       size_t *line)
{
	struct reader reader = { text, text + len, 0 };
	enum ssh_known answer = SSH_KNOWN_NO;
	struct known_line known;

	*line = 0;
	/* after any other answer a later line may still revoke */
	while (answer != SSH_KNOWN_REVOKED && next_line(&reader, host, port, &known)) {
		scoped(buf) struct buf key = BUF_INIT(LINE_MAX_BYTES);

		if (base64_decode(known.key.text, known.key.len, &key)) /* an old or broken line */
			continue;
		bool same = key.len == blob_len && memcmp(key.data, blob, key.len) == 0;
		bool is_key = !known.revoked && !known.authority;

		if (known.revoked && same)
			answer = SSH_KNOWN_REVOKED;
		else if (known.authority && answer != SSH_KNOWN_YES)
			answer = SSH_KNOWN_AUTHORITY;
		else if (is_key && same && field_is(known.type, key_type))
			answer = SSH_KNOWN_YES;
		else if (is_key && answer == SSH_KNOWN_NO)
			answer = SSH_KNOWN_CHANGED;
		else
			continue;
		*line = reader.number;
	}
	return answer;
}

static bool is_in_list(const char *list, struct field type)
{
	scoped(mem) char *all = mem_printf(",%s,", list);
	scoped(mem) char *one = mem_printf(",%.*s,", (int)type.len, type.text);

	return strstr(all, one);
}

void ssh_known_types(const char *text, size_t len, const char *host, unsigned port, char *out,
		     size_t size)
{
	struct reader reader = { text, text + len, 0 };

	out[0] = '\0';
	for (struct known_line line; next_line(&reader, host, port, &line);) {
		size_t used = strlen(out);

		if (!line.revoked && !line.authority && !is_in_list(out, line.type) &&
		    used + line.type.len + 2 <= size)
			snprintf(out + used, size - used, "%s%.*s", used ? "," : "",
				 (int)line.type.len, line.type.text);
	}
}

/* |1|base64(salt)|base64(HMAC-SHA1(salt, name)) */
static int add_hashed_name(struct buf *line, const char *name)
{
	uint8_t salt[SHA1_SIZE], sum[SHA1_SIZE];

	random_bytes(salt, sizeof(salt));
	hmac_sha1(salt, sizeof(salt), name, strlen(name), sum);
	return buf_adds(line, "|1|") || base64_encode(salt, sizeof(salt), true, line) ||
	       buf_adds(line, "|") || base64_encode(sum, sizeof(sum), true, line);
}

/* A last line without a newline would swallow ours. */
static bool lacks_newline(int fd)
{
	char last = '\n';
	off_t size = lseek(fd, 0, SEEK_END);

	return size > 0 && pread(fd, &last, 1, size - 1) == 1 && last != '\n';
}

int ssh_known_add(const char *path, const char *name, bool hashed, const char *key, struct err *err)
{
	scoped(buf) struct buf line = BUF_INIT(NEW_LINE_MAX);
	scoped(mem) char *copy = mem_strdup(path);

	mkdir(dirname(copy), 0700); /* if this fails, opening the file says why */
	scoped(fd) int fd = open(path, O_RDWR | O_APPEND | O_CREAT | O_CLOEXEC, 0600);
	if (fd < 0)
		return err_errno(err, ERR_CONFIG, "%s", path);
	if ((lacks_newline(fd) && buf_adds(&line, "\n")) ||
	    (hashed ? add_hashed_name(&line, name) : buf_adds(&line, name)) ||
	    buf_addf(&line, " %s\n", key))
		return err_set(err, ERR_CONFIG, "%s: the new entry is too long", path);
	/* one write: another process may add a line at the same time */
	ssize_t n = write(fd, line.data, line.len);
	if (n != (ssize_t)line.len) {
		errno = n < 0 ? errno : ENOSPC;
		return err_errno(err, ERR_CONFIG, "%s", path);
	}
	/* EINVAL is the answer of /dev/null, which ssh allows here. */
	if ((file_sync(fd) || file_sync_dir(path)) && errno != EINVAL)
		return err_errno(err, ERR_CONFIG, "%s", path);
	return 0;
}
