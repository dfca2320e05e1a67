#include "snapshot/age/age_armor.h"

#include "snapshot/age/age_header.h"

enum { LINE = 64, BLANKS_MAX = 1024 };

static const char begin[] = "-----BEGIN AGE ENCRYPTED FILE-----";
static const char end[] = "-----END AGE ENCRYPTED FILE-----";

static int report_damage(const struct age_armor *armor, const char *what, struct err *err)
{
	err_set(err, ERR_CORRUPT, "the armor of the age file is damaged: line %llu: %s",
		(unsigned long long)armor->number + 1, what);
	return err_hint(err, "fetch the file again, or use another copy");
}

static int decode_line(struct age_armor *armor, struct age_text line, struct buf *out,
		       struct err *err)
{
	if (age_text_is(line, end)) {
		armor->state = AGE_ARMOR_AFTER;
		return 0;
	}
	if (armor->last)
		return report_damage(armor, "data after the last base64 line", err);
	if (!line.len || line.len > LINE || age_base64(line, true, out))
		return report_damage(armor, "not canonical base64 in lines of 64 characters", err);
	armor->last = line.len < LINE || line.at[LINE - 1] == '=';
	return 0;
}

/* Handles the complete line in armor->line, which excludes the newline. */
static int end_line(struct age_armor *armor, struct buf *out, struct err *err)
{
	struct age_text line = { armor->line, armor->len };
	int bad = 0;

	if (line.len && line.at[line.len - 1] == '\r')
		line.len--;
	if (armor->state == AGE_ARMOR_BODY)
		bad = decode_line(armor, line, out, err);
	else if (!age_text_is(line, begin))
		bad = report_damage(armor, "expected the BEGIN AGE ENCRYPTED FILE line", err);
	else
		armor->state = AGE_ARMOR_BODY;
	armor->len = 0;
	armor->number++;
	return bad;
}

static bool is_blank(char c)
{
	return c == ' ' || c == '\t' || c == '\r' || c == '\n';
}

static int add_char(struct age_armor *armor, char c, struct buf *out, struct err *err)
{
	bool outside = armor->state == AGE_ARMOR_AFTER ||
		       (armor->state == AGE_ARMOR_BEGIN && armor->len == 0);

	if (outside && is_blank(c)) {
		if (++armor->blanks > BLANKS_MAX)
			return report_damage(armor, "too much white space around the armor", err);
		return 0;
	}
	if (armor->state == AGE_ARMOR_AFTER)
		return report_damage(armor, "data after the END line", err);
	if (c == '\n')
		return end_line(armor, out, err);
	if (armor->len == sizeof(armor->line))
		return report_damage(armor, "the line is too long", err);
	armor->line[armor->len++] = c;
	return 0;
}

int age_armor_add(struct age_armor *armor, const void *data, size_t len, struct buf *out,
		  struct err *err)
{
	const char *in = data;

	if (armor->state == AGE_ARMOR_UNKNOWN && len)
		armor->state = in[0] == '-' || is_blank(in[0]) ? AGE_ARMOR_BEGIN : AGE_ARMOR_NONE;
	if (armor->state == AGE_ARMOR_NONE) {
		if (buf_add(out, data, len))
			return err_set(err, ERR_BUG,
				       "the buffer is too small for %zu bytes of an age file", len);
		return 0;
	}
	for (size_t i = 0; i < len; i++)
		if (add_char(armor, in[i], out, err))
			return -1;
	return 0;
}

int age_armor_end(struct age_armor *armor, struct err *err)
{
	if (armor->state == AGE_ARMOR_UNKNOWN || armor->state == AGE_ARMOR_NONE ||
	    armor->state == AGE_ARMOR_AFTER)
		return 0;
	/* the last line needs no newline */
	if (armor->state == AGE_ARMOR_BODY &&
	    age_text_is((struct age_text){ armor->line, armor->len }, end)) {
		armor->state = AGE_ARMOR_AFTER;
		return 0;
	}
	return report_damage(armor, "the END line is missing", err);
}
