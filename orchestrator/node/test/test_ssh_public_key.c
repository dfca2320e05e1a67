/*
 * test_ssh_public_key: keys as ssh-keygen makes them, with a passphrase and without, and what is
 * none.
 */
#include "base/mem.h"
#include "base/test/check.h"
#include "node/ssh/ssh_public_key.h"

#include <stdlib.h>
#include <unistd.h>

static void test_keygen(void)
{
	static const char *const makes[] = { "-t ed25519 -N ''", "-t ed25519 -N secret -a 1",
					     "-t ecdsa -N secret -a 1", "-t rsa -b 2048 -N ''" };
	char dir[] = "/tmp/test_ssh_public.XXXXXX";

	CHECK(mkdtemp(dir) != NULL);
	for (size_t i = 0; i < sizeof(makes) / sizeof(makes[0]); i++) {
		scoped(mem) char *path = mem_printf("%s/key", dir);
		scoped(mem) char *public = mem_printf("%s/key.pub", dir);
		scoped(mem) char *private = mem_printf("%s/private", dir);
		scoped(mem) char *make = mem_printf("ssh-keygen -q %s -f %s", makes[i], path);
		scoped(buf) struct buf said = BUF_INIT(4096), found = BUF_INIT(4096);
		CHECK_INT(system(make), 0);
		CHECK_INT(link(path, private), 0);
		CHECK_INT(ssh_public_read(path, &said), 0); /* from key.pub */
		CHECK_INT(rename(public, path), 0);
		CHECK_INT(ssh_public_read(path, &found), 0); /* under another name */
		CHECK_INT(found.len, said.len);
		buf_clear(&found);
		CHECK_INT(unlink(path), 0);
		CHECK_INT(rename(private, path), 0);
		CHECK_INT(ssh_public_read(path, &found), 0); /* from the key itself */
		CHECK(said.len > 32 && found.len == said.len &&
		      memcmp(found.data, said.data, said.len) == 0);
		CHECK_INT(unlink(path), 0);
		CHECK_INT(ssh_public_read(path, &found), -1);
	}
	CHECK_INT(rmdir(dir), 0);
}

#define BEGIN "-----BEGIN OPENSSH PRIVATE KEY-----\n"

/* "openssh-key-v1" and its NUL, then strings that are cut or lie about their length. */
static void test_bad(void)
{
	static const char *const texts[] = {
		"",
		"-----BEGIN RSA PRIVATE KEY-----\nAAAA\n-----END RSA PRIVATE KEY-----\n",
		BEGIN,
		BEGIN "!!!!\n",
		BEGIN "AAAA\n-----END",
		BEGIN "b3BlbnNzaC1rZXktdjEA\n-----END",
		BEGIN "b3BlbnNzaC1rZXktdjEA/////w==\n-----END",
		BEGIN "b3BlbnNzaC1rZXktdjEAAAAAAAAAAAAAAAAAAAAAAQ==\n-----END",
		BEGIN "b3BlbnNzaC1rZXktdjEAAAAAAAAAAAAAAAAAAAAAAQAAAAA=\n-----END",
	};

	for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
		scoped(buf) struct buf blob = BUF_INIT(4096);
		CHECK_INT(ssh_public_of_private(texts[i], strlen(texts[i]), &blob), -1);
		CHECK_INT(blob.len, 0);
	}
}

TESTS(TEST(test_keygen), TEST(test_bad))
