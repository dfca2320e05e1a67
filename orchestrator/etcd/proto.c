#include "etcd/proto.h"

#include <string.h>

static bool read_varint(struct proto *p, uint64_t *out)
{
	uint64_t value = 0;

	for (unsigned shift = 0; shift < 64 && p->at < p->end; shift += 7) {
		uint8_t byte = *p->at++;
		value |= (uint64_t)(byte & 0x7f) << shift;
		if (!(byte & 0x80)) {
			*out = value;
			return true;
		}
	}
	return false;
}

static bool read_fixed(struct proto *p, size_t size, uint64_t *out)
{
	if ((size_t)(p->end - p->at) < size)
		return false;
	*out = 0;
	for (size_t i = 0; i < size; i++)
		*out |= (uint64_t)p->at[i] << (8 * i);
	p->at += size;
	return true;
}

static bool read_field(struct proto *p, struct proto_field *field)
{
	uint64_t key, len;

	*field = (struct proto_field){ 0 };
	if (!read_varint(p, &key) || !(key >> 3) || key >> 3 >= 1u << 29)
		return false;
	field->number = (unsigned)(key >> 3);
	field->type = (unsigned)key & 7;
	if (field->type == 0)
		return read_varint(p, &field->value);
	if (field->type == 1 || field->type == 5)
		return read_fixed(p, field->type == 1 ? 8 : 4, &field->value);
	if (field->type != 2 || !read_varint(p, &len) || len > (size_t)(p->end - p->at))
		return false;
	field->data = p->at;
	field->len = (size_t)len;
	p->at += len;
	return true;
}

bool proto_next(struct proto *p, struct proto_field *field)
{
	if (p->at >= p->end || p->bad)
		return false;
	p->bad = !read_field(p, field);
	return !p->bad;
}

bool proto_read(const void *data, size_t len, struct proto_field out[], size_t count)
{
	struct proto p = proto_of(data, len);
	struct proto_field f;

	memset(out, 0, count * sizeof(*out));
	while (proto_next(&p, &f))
		if (f.number < count)
			out[f.number] = f;
	return !p.bad;
}

struct proto_field proto_get(const void *data, size_t len, unsigned number)
{
	struct proto p = proto_of(data, len);
	struct proto_field f, found = { 0 };

	while (proto_next(&p, &f))
		if (f.number == number)
			found = f;
	if (p.bad)
		return (struct proto_field){ 0 };
	return found;
}

static void write_varint(struct buf *out, uint64_t value)
{
	do {
		char byte = (char)((value & 0x7f) | (value > 0x7f ? 0x80 : 0));
		buf_add(out, &byte, 1);
		value >>= 7;
	} while (value);
}

void proto_add_varint(struct buf *out, unsigned number, uint64_t value)
{
	write_varint(out, (uint64_t)number << 3);
	write_varint(out, value);
}

void proto_add_bytes(struct buf *out, unsigned number, const void *data, size_t len)
{
	write_varint(out, (uint64_t)number << 3 | 2);
	write_varint(out, len);
	buf_add(out, data, len);
}

void proto_text(const struct proto_field *field, char *out, size_t size)
{
	size_t len = field->len < size - 1 ? field->len : size - 1;

	if (len)
		memcpy(out, field->data, len);
	out[len] = '\0';
}
