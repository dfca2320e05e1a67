/*
 * ssh_host_key: the SSH handshake, and host key verification against known_hosts. As ssh with
 * BatchMode=yes and StrictHostKeyChecking=yes: there are no prompts, and nothing is written unless
 * the user's configuration says accept-new.
 */
#include "base/base64.h"
#include "base/digest.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "node/ssh/ssh_known.h"
#include "node/ssh/ssh_public_key.h"
#include "node/ssh/ssh_session.h"

#include <errno.h>
#include <stdio.h>

enum {
	KNOWN_HOSTS_MAX = 16 * 1024 * 1024,
	KNOWN_FILES_MAX = 16,
	HOST_KEY_MAX = 2000,
	METHODS_MAX = 600,
};

/* All known_hosts files as one text. */
struct known_hosts {
	struct buf text;
	const char *const *files;
	size_t first_line[KNOWN_FILES_MAX]; /* where each file starts in `text`, from 1 */
};

static void known_hosts_scoped(struct known_hosts *known)
{
	buf_release(&known->text);
}

/* A file may be missing.  One that is too long is an error: the rest of it could revoke a key. */
static int read_known_hosts(const struct ssh_target *target, struct known_hosts *out,
			    struct err *err)
{
	size_t lines = 1, from = 0;

	out->files = target->known_hosts;
	for (size_t i = 0; i < KNOWN_FILES_MAX && out->files[i]; i++) {
		const char *path = out->files[i];
		out->first_line[i] = lines;
		if (file_read_path(path, 0, &out->text) && errno != ENOENT && errno != ENOTDIR &&
		    errno != EACCES)
			return errno == EFBIG ? err_set(err, ERR_CONFIG,
							"%s: more than %zu bytes of known hosts",
							path, out->text.max)
					      : err_errno(err, ERR_CONFIG, "%s", path);
		if (out->text.len > from && buf_adds(&out->text, "\n"))
			return err_set(err, ERR_CONFIG, "%s: too many known hosts", path);
		for (; from < out->text.len; from++)
			lines += out->text.data[from] == '\n';
	}
	return 0;
}

/* "line 3 of FILE" */
static char *describe_line(const struct known_hosts *known, size_t line)
{
	size_t i = 0;

	while (i + 1 < KNOWN_FILES_MAX && known->files[i] && known->files[i + 1] &&
	       known->first_line[i + 1] <= line)
		i++;
	return mem_printf("line %zu of %s", line - known->first_line[i] + 1,
			  known->files[i] ? known->files[i] : "no file");
}

/*
 * Sets the methods that we prefer, a comma separated list, the best first.  Names that libssh2 does
 * not know are left out here: when version 1.10 does that itself it copies the list over itself.
 */
static void prefer_methods(struct ssh *ssh, int kind, const char *wanted)
{
	const char **supported = NULL;
	scoped(buf) struct buf list = BUF_INIT(METHODS_MAX);
	scoped(mem) char *copy = mem_strdup(wanted);
	int count = libssh2_session_supported_algs(ssh->session, kind, &supported);

	for (char *rest = copy, *name; (name = strsep(&rest, ","));)
		for (int i = 0; i < count; i++)
			if (strcmp(supported[i], name) == 0)
				buf_addf(&list, "%s%s", list.len ? "," : "", name);
	if (count > 0)
		libssh2_free(ssh->session, (void *)(uintptr_t)supported);
	if (list.len)
		libssh2_session_method_pref(ssh->session, kind, list.data);
}

/* Asks for key types that known_hosts has: a key of another type would look like a changed one. */
static void prefer_host_keys(struct ssh *ssh, char *types)
{
	scoped(buf) struct buf list = BUF_INIT(METHODS_MAX);

	for (const char *type; (type = strsep(&types, ","));)
		buf_addf(&list, "%s%s,",
			 strcmp(type, "ssh-rsa") ? "" : "rsa-sha2-512,rsa-sha2-256,", type);
	prefer_methods(ssh, LIBSSH2_METHOD_HOSTKEY, buf_str(&list));
}

/* The key's first string is the name of its type (RFC 4253, 6.6). */
static bool read_key_type(const char *key, size_t len, char out[64])
{
	const char *name;
	size_t at = 0, n;

	if (ssh_next_string(key, len, &at, &name, &n) || n == 0 || n > 63)
		return false;
	memcpy(out, name, n);
	out[n] = '\0';
	return true;
}

/* "SHA256:..." as ssh and ssh-keygen print it. */
static void make_fingerprint(const char *key, size_t len, char out[64])
{
	uint8_t sum[SHA256_SIZE];
	scoped(buf) struct buf text = BUF_INIT(64);

	digest_sha256(key, len, sum);
	base64_encode(sum, sizeof(sum), false, &text);
	snprintf(out, 64, "SHA256:%s", buf_str(&text));
}

/* Hints how to add the host key.  ssh-keyscan supports no proxies or aliases; ssh does. */
static int hint_unknown(const struct ssh_target *target, const char *type, struct err *err)
{
	char port[24] = "";
	const char *file = target->known_hosts[0] ? target->known_hosts[0] : "~/.ssh/known_hosts";

	if (target->port != 22)
		snprintf(port, sizeof(port), " -p %u", target->port);
	if (target->proxy || target->host_key_alias)
		return err_hint(
			err, "log in once with %s, and compare the fingerprint with the node's own",
			target->ssh_command);
	return err_hint(
		err,
		"compare the fingerprint with the node's own, then: ssh-keyscan%s -t %s %s >> %s",
		port,
		strncmp(type, "ecdsa", 5) == 0 ? "ecdsa"
		: strcmp(type, "ssh-rsa") == 0 ? "rsa"
					       : "ed25519",
		target->host, file);
}

/* Adds a new host to the first file.  As with ssh it is no error when that cannot be written. */
static void accept_new_host(const struct ssh *ssh, const struct ssh_target *target,
			    const char *known_as, const char *fingerprint)
{
	const char *path = target->known_hosts[0];
	struct err why = ERR_INIT;

	if (path &&
	    !ssh_known_add(path, known_as, target->hash_known_hosts, buf_str(&ssh->host_key), &why))
		log_at(0, "%s is a new host: added its host key %s to %s", known_as, fingerprint,
		       path);
	else
		log_at(0, "%s is a new host, but its host key %s could not be saved: %s", known_as,
		       fingerprint, path ? why.text : "no known_hosts file is configured");
}

static void keep_host_key(struct ssh *ssh, const char *type, const char *key, size_t len)
{
	ssh->host_key = (struct buf)BUF_INIT(HOST_KEY_MAX);
	if (buf_addf(&ssh->host_key, "%s ", type) || base64_encode(key, len, true, &ssh->host_key))
		buf_release(&ssh->host_key);
}

/* The host's name and port in known_hosts; an alias is listed without a port. */
static const char *known_name(const struct ssh_target *target, unsigned *port)
{
	*port = target->host_key_alias ? 22 : target->port;
	return target->host_key_alias ? target->host_key_alias : target->host;
}

static int check_host_key(struct ssh *ssh, const struct ssh_target *target,
			  const struct known_hosts *known, struct err *err)
{
	size_t len = 0, line = 0;
	unsigned port;
	const char *key = libssh2_session_hostkey(ssh->session, &len, NULL);
	const char *name = known_name(target, &port);
	char type[64], fingerprint[64];

	if (!key || !read_key_type(key, len, type))
		return err_set(err, ERR_HOSTKEY, "%s sent no host key", target->host);
	make_fingerprint(key, len, fingerprint);
	enum ssh_known answer = ssh_known_check(buf_str(&known->text), known->text.len, name, port,
						type, key, len, &line);
	scoped(mem) char *place = describe_line(known, line);
	scoped(mem) char *known_as =
		port != 22 ? mem_printf("[%s]:%u", name, port) : mem_strdup(name);
	switch (answer) {
	case SSH_KNOWN_YES:
		log_at(4, "%s: host key %s %s is on %s", target->host, type, fingerprint, place);
		keep_host_key(ssh, type, key, len);
		return 0;
	case SSH_KNOWN_NO:
		keep_host_key(ssh, type, key, len);
		if (target->host_key) {
			if (text_same(target->host_key, buf_str(&ssh->host_key)))
				return 0;
			err_set(err, ERR_HOSTKEY,
				"the host key of %s has CHANGED: it is now %s %s, and the profile "
				"has a different key",
				name, type, fingerprint);
			return hint_unknown(target, type, err);
		}
		if (target->accept_new ||
		    (target->confirm && target->confirm(known_as, type, fingerprint))) {
			accept_new_host(ssh, target, known_as, fingerprint);
			return 0;
		}
		err_set(err, ERR_HOSTKEY, "the host key of %s is not known: %s %s", name, type,
			fingerprint);
		err_because(err, CAUSE_MISSING);
		return hint_unknown(target, type, err);
	case SSH_KNOWN_CHANGED:
		err_set(err, ERR_HOSTKEY,
			"the host key of %s has CHANGED: it is now %s %s, and %s has a different "
			"key",
			name, type, fingerprint, place);
		return err_hint(err,
				"this may be a man-in-the-middle attack; if the node was "
				"reinstalled: ssh-keygen -f %s -R '%s', then add the new key",
				strstr(place, " of ") + 4, known_as);
	case SSH_KNOWN_AUTHORITY:
		ssh->unsupported = "host certificates";
		return err_set(err, ERR_HOSTKEY, "%s can only be verified by its host certificate",
			       name);
	case SSH_KNOWN_REVOKED:
		return err_set(err, ERR_HOSTKEY, "the host key of %s, %s %s, is revoked by %s",
			       name, type, fingerprint, place);
	}
	return err_set(err, ERR_BUG, "unexpected result of the host key check");
}

/*
 * sshd closes the connection before sending its version if it has blocked our address.  Some
 * versions send a line of explanation.
 */
static int explain_no_version(const struct ssh *ssh, const struct ssh_target *target,
			      struct err *err)
{
	const char *line = libssh2_session_banner_get(ssh->session);

	/* a proxy is silent while it waits for the host to take the connection */
	if (err->code == ERR_TIMEOUT && target->proxy && !line)
		return err_because(err, CAUSE_UNREACHABLE);
	if (err->code != ERR_SSH || (line && strncmp(line, "SSH-", 4) == 0))
		return -1;
	err_set(err, ERR_SSH, "the server closed the connection before the SSH handshake%s%s",
		line ? ": " : "", line ? line : "");
	return target->proxy ? err_because(err, CAUSE_NO_ANSWER) : err_hint(err, SSH_HINT_BLOCKED);
}

int ssh_handshake(struct ssh *ssh, const struct ssh_target *target, struct err *err)
{
	/* ciphers with hardware acceleration come first */
	static const char ciphers[] =
		"aes256-gcm@openssh.com,aes128-gcm@openssh.com,aes128-ctr,aes192-ctr,"
		"aes256-ctr,chacha20-poly1305@openssh.com";
	scoped(known_hosts) struct known_hosts known = { .text = BUF_INIT(KNOWN_HOSTS_MAX) };
	char types[512];
	unsigned port;
	const char *name = known_name(target, &port);
	long rc;

	ssh_start_session(ssh);
	if (read_known_hosts(target, &known, err))
		return -1;
	ssh_known_types(buf_str(&known.text), known.text.len, name, port, types, sizeof(types));
	if (!types[0] && target->host_key)
		snprintf(types, sizeof(types), "%.*s", (int)strcspn(target->host_key, " "),
			 target->host_key);
	prefer_host_keys(ssh, types);
	prefer_methods(ssh, LIBSSH2_METHOD_CRYPT_CS, ciphers);
	prefer_methods(ssh, LIBSSH2_METHOD_CRYPT_SC, ciphers);
	SSH(ssh, err, rc, libssh2_session_handshake(ssh->session, ssh->fd));
	if (err->code || rc) {
		if (!err->code && rc == LIBSSH2_ERROR_KEX_FAILURE)
			ssh->unsupported = "the algorithms of this host";
		ssh_fail(ssh, err, "SSH handshake");
		explain_no_version(ssh, target, err);
		ssh_add_proxy_error(ssh, err);
		return err_in(err, "%s port %u", target->host, target->port);
	}
	return check_host_key(ssh, target, &known, err);
}
