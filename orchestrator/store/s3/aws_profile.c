/*
 * aws_profile: parses ~/.aws/credentials and ~/.aws/config (aws_env.h) as boto3 does with Python's
 * configparser: sections, "key = value" or "key: value", and indented continuation lines.  Below
 * "s3 =" in a services section, indented lines are nested keys.
 */
#include "store/s3/aws_env.h"

#include "base/tree.h"

enum { COMMAND_MAX = 4096 };

static const char *copy_trimmed(struct arena *arena, const char *text, size_t len)
{
	while (len && strchr(" \t\r", *text)) {
		text++;
		len--;
	}
	while (len && strchr(" \t\r", text[len - 1]))
		len--;
	return arena_strndup(arena, text, len);
}

/*
 * The length without a trailing comment.  boto3 keeps such a comment in the value, but none of the
 * values we read can contain white space, except a command.
 */
static size_t len_without_comment(const char *text, size_t len)
{
	for (size_t i = 1; i < len; i++) {
		if ((text[i] == '#' || text[i] == ';') && strchr(" \t", text[i - 1]))
			return i;
	}
	return len;
}

static bool is_command(const char *key)
{
	return strcasecmp(key, "credential_process") == 0;
}

/* NULL: the line is neither "key = value" nor "key: value". */
static struct tree *read_pair(struct arena *arena, const char *text, size_t len)
{
	size_t at = 0;

	while (at < len && text[at] != '=' && text[at] != ':')
		at++;
	if (at == len)
		return NULL;
	const char *key = copy_trimmed(arena, text, at++);
	if (!is_command(key))
		len = at + len_without_comment(text + at, len - at);
	struct tree *pair = tree_new_string(arena, copy_trimmed(arena, text + at, len - at));
	pair->key = key;
	return pair;
}

/* An indented line continues the command above it, or is a nested key. */
static void add_deeper_line(struct arena *arena, struct tree *above, const char *text, size_t len)
{
	const char *value = tree_text(above);

	if (value && *value) {
		if (is_command(above->key) && strlen(value) <= COMMAND_MAX)
			above->text =
				arena_printf(arena, "%s %s", value, copy_trimmed(arena, text, len));
		return;
	}
	struct tree *pair = read_pair(arena, text, len);
	if (!pair)
		return;
	above->kind = TREE_MAP;
	tree_add(above, pair);
}

/* Returns a map of sections, each a map of pairs.  Keys may repeat. */
static const struct tree *read_sections(struct arena *arena, const char *text, size_t len)
{
	struct tree *file = tree_map(arena), *section = tree_map(arena), *above = NULL;
	size_t above_indent = 0;

	for (const char *end = text + len, *next; text < end; text = next) {
		const char *newline = memchr(text, '\n', (size_t)(end - text));
		const char *stop = newline ? newline : end, *line = text;
		next = newline ? newline + 1 : end;
		while (line < stop && strchr(" \t\r", *line))
			line++;
		if (line == stop || *line == '#' || *line == ';')
			continue;
		const size_t indent = (size_t)(line - text), size = (size_t)(stop - line);
		const char *bracket = *line == '[' ? memchr(line, ']', size) : NULL;
		if (above && indent > above_indent) {
			add_deeper_line(arena, above, line, size);
			continue;
		}
		above_indent = indent;
		above = bracket ? NULL : read_pair(arena, line, size);
		if (above)
			tree_add(section, above);
		if (!bracket)
			continue;
		section = tree_map(arena);
		section->key = copy_trimmed(arena, line + 1, (size_t)(bracket - line) - 1);
		tree_add(file, section);
	}
	return file;
}

/* The name in "[KIND NAME]", which may have quotes; NULL: the section is of another kind. */
static const char *section_name(struct arena *arena, const char *section, const char *kind)
{
	const char *const *words = aws_split_command(arena, section);

	return words && strcmp(words[0], kind) == 0 && words[1] && !words[2] ? words[1] : NULL;
}

static bool is_profile(struct arena *arena, const char *section, bool is_config, const char *name)
{
	if (!is_config)
		return strcmp(section, name) == 0;
	const char *of_profile = section_name(arena, section, "profile");
	if (of_profile)
		return strcmp(of_profile, name) == 0;
	return strcmp(name, "default") == 0 && strcmp(section, "default") == 0;
}

static void set_profile_key(const struct tree *pair, struct aws_profile *out)
{
	const struct {
		const char *key;
		const char **to;
	} keys[] = {
		{ "aws_access_key_id", &out->key_id },
		{ "aws_secret_access_key", &out->secret },
		{ "aws_security_token", &out->token }, /* its old name */
		{ "aws_session_token", &out->token },
		{ "credential_process", &out->process },
		{ "role_arn", &out->role },
		{ "sso_session", &out->role },
		{ "sso_start_url", &out->role },
		{ "region", &out->region },
		{ "endpoint_url", &out->endpoint },
		{ "ca_bundle", &out->ca_file },
		{ "services", &out->services },
	};

	const char *value = tree_text(pair);

	for (size_t i = 0; value && *value && i < LENGTH(keys); i++)
		if (strcasecmp(keys[i].key, pair->key) == 0)
			*keys[i].to = value;
}

/* A services section has a group of keys for each service. */
static void read_services(struct arena *arena, const struct tree *file, struct aws_profile *out)
{
	for (const struct tree *section = file->first; section; section = section->next) {
		if (!text_same(section_name(arena, section->key, "services"), out->services))
			continue;
		for (const struct tree *group = section->first; group; group = group->next) {
			const char *url = tree_string(group, "endpoint_url");
			if (strcasecmp(group->key, "s3") == 0 && url && *url)
				out->s3_endpoint = url;
		}
	}
}

void aws_profile_read(struct arena *arena, const char *text, size_t len, bool is_config,
		      const char *name, struct aws_profile *out)
{
	const struct tree *file = read_sections(arena, text, len);

	for (const struct tree *section = file->first; section; section = section->next) {
		if (!is_profile(arena, section->key, is_config, name))
			continue;
		out->found = true;
		for (const struct tree *pair = section->first; pair; pair = pair->next)
			set_profile_key(pair, out);
	}
	if (is_config && out->services)
		read_services(arena, file, out);
}

/* Copies the word at *at and advances *at past it.  -1: an unclosed quote. */
static int copy_word(const char **at, char *to)
{
	char quote = '\0';

	for (; **at && (quote || !strchr(" \t", **at)); (*at)++) {
		char c = **at;
		if (quote && c == quote) {
			quote = '\0';
		} else if (!quote && (c == '\'' || c == '"')) {
			quote = c;
		} else if (c == '\\' && quote != '\'' && (*at)[1]) {
			*to++ = *++*at;
		} else {
			*to++ = c;
		}
	}
	*to = '\0';
	return quote ? -1 : 0;
}

const char *const *aws_split_command(struct arena *arena, const char *command)
{
	enum { WORDS_MAX = 64 };
	const char **words = arena_alloc(arena, (WORDS_MAX + 1) * sizeof(*words));
	size_t count = 0;

	for (command += strspn(command, " \t"); *command; command += strspn(command, " \t")) {
		char *word = arena_alloc(arena, strlen(command) + 1);
		if (count == WORDS_MAX || copy_word(&command, word))
			return NULL;
		words[count++] = word;
	}
	return count ? words : NULL;
}
