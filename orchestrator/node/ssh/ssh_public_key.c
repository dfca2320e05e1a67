#include "node/ssh/ssh_public_key.h"

#include "base/base64.h"
#include "base/file.h"
#include "base/mem.h"

#include <stdint.h>

enum { FILE_MAX = 64 * 1024 };

/* The key in "ssh-ed25519 AAAA... comment". */
static int decode_public(const char *text, struct buf *blob)
{
	const char *key = text + strcspn(text, " ");

	key += *key == ' ';
	return *key ? base64_decode(key, strcspn(key, " \r\n"), blob) : -1;
}

int ssh_next_string(const char *data, size_t size, size_t *at, const char **out, size_t *len)
{
	if (size - *at < 4)
		return -1;
	*len = mem_big_endian(data + *at, 4);
	*at += 4;
	if (*len > size - *at)
		return -1;
	*out = data + *at;
	*at += *len;
	return 0;
}

int ssh_public_of_private(const char *text, size_t len, struct buf *blob)
{
	static const char begin[] = "-----BEGIN OPENSSH PRIVATE KEY-----",
			  magic[] = "openssh-key-v1";
	scoped(buf) struct buf base64 = BUF_SECRET(FILE_MAX), key = BUF_SECRET(FILE_MAX);
	size_t at = sizeof(magic), size = 0;
	const char *word = NULL;

	if (len < sizeof(begin) || strncmp(text, begin, sizeof(begin) - 1) != 0)
		return -1;
	for (const char *p = text + sizeof(begin) - 1; p < text + len && *p != '-'; p++)
		if (!strchr("\r\n", *p) && buf_add(&base64, p, 1))
			return -1;
	if (base64_decode(buf_str(&base64), base64.len, &key) || key.len < sizeof(magic) ||
	    memcmp(key.data, magic, sizeof(magic)) != 0)
		return -1;
	for (int i = 0; i < 3; i++) /* cipher, key derivation, its options */
		if (ssh_next_string(key.data, key.len, &at, &word, &size))
			return -1;
	if (key.len - at < 4) /* the number of keys, always 1 */
		return -1;
	at += 4;
	return ssh_next_string(key.data, key.len, &at, &word, &size) || !size
		       ? -1
		       : buf_add(blob, word, size);
}

int ssh_public_read(const char *path, struct buf *blob)
{
	scoped(mem) char *public = mem_printf("%s%s", path, text_ends(path, ".pub") ? "" : ".pub");
	scoped(buf) struct buf text = BUF_SECRET(FILE_MAX);

	if (!file_read_path(public, 0, &text))
		return decode_public(buf_str(&text), blob);
	buf_clear(&text);
	if (file_read_path(path, 0, &text))
		return -1;
	if (strncmp(buf_str(&text), "-----BEGIN", 10) != 0)
		return decode_public(buf_str(&text), blob);
	return ssh_public_of_private(buf_str(&text), text.len, blob);
}
