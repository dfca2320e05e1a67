/*
 * ssh_login: logging in by public key, without ever asking the user: with the keys that the agent
 * has, and with key files without a passphrase.
 */
#include "base/log.h"
#include "node/ssh/ssh_public_key.h"
#include "node/ssh/ssh_session.h"

#include <sys/stat.h>
#include <unistd.h>

enum { KEY_TEXT_MAX = 64 * 1024 };

/* Whether this agent key matches one of the configured key files. */
static bool is_configured(const struct ssh_target *target,
			  const struct libssh2_agent_publickey *key)
{
	for (size_t i = 0; target->keys && target->keys[i]; i++) {
		scoped(buf) struct buf blob = BUF_INIT(KEY_TEXT_MAX);
		if (!ssh_public_read(target->keys[i], &blob) && blob.len == key->blob_len &&
		    memcmp(blob.data, key->blob, blob.len) == 0)
			return true;
	}
	return false;
}

/* Records in ssh->unsupported if libssh2 may fail with this key type.  True: skip the key. */
static bool is_unsupported_key(struct ssh *ssh, const void *blob, size_t len)
{
	const char *type;
	size_t at = 0, type_len;

	if (ssh_next_string(blob, len, &at, &type, &type_len))
		return false;
	if (LIBSSH2_VERSION_NUM < 0x010b00 && type_len == 7 && memcmp(type, "ssh-rsa", 7) == 0)
		ssh->unsupported = "RSA keys with a recent sshd"; /* an old sshd accepts them */
	bool certificate = memmem(type, type_len, "-cert-v01@", 10);
	bool hardware = type_len > 3 && memcmp(type, "sk-", 3) == 0;
	if (certificate || hardware)
		ssh->unsupported = certificate ? "user certificates" : "hardware keys";
	return certificate || hardware;
}

/* Tries the agent's keys that are configured, or those that are not. */
static bool try_agent_keys(struct ssh *ssh, const struct ssh_target *target, LIBSSH2_AGENT *agent,
			   bool configured, struct err *err)
{
	struct libssh2_agent_publickey *key = NULL, *previous = NULL;
	bool accepted = false;
	long rc;

	while (!accepted && !err->code && !libssh2_agent_get_identity(agent, &key, previous)) {
		previous = key;
		if (is_configured(target, key) != configured ||
		    is_unsupported_key(ssh, key->blob, key->blob_len))
			continue;
		SSH(ssh, err, rc, libssh2_agent_userauth(agent, target->user, key));
		accepted = rc == 0 && !err->code;
	}
	return accepted;
}

/* Configured keys go first: sshd ends the session after a few keys that it does not accept. */
static bool login_by_agent(struct ssh *ssh, const struct ssh_target *target, struct err *err)
{
	LIBSSH2_AGENT *agent =
		text_same(target->agent, "") ? NULL : libssh2_agent_init(ssh->session);
	bool accepted = false;

	if (!agent)
		return false;
	if (target->agent)
		libssh2_agent_set_identity_path(agent, target->agent);
	if (!libssh2_agent_connect(agent)) {
		if (!libssh2_agent_list_identities(agent))
			accepted = try_agent_keys(ssh, target, agent, true, err) ||
				   (!target->identities_only && !err->code &&
				    try_agent_keys(ssh, target, agent, false, err));
		else if (ssh_check_limits(ssh, err))
			err_in(err, "asking the SSH agent for its keys");
		libssh2_agent_disconnect(agent);
	}
	libssh2_agent_free(agent);
	return accepted;
}

/* 1: accepted, 0: not accepted, -1: err. */
static int login_by_file(struct ssh *ssh, const char *user, const char *path, struct err *err)
{
	scoped(buf) struct buf blob = BUF_INIT(KEY_TEXT_MAX);
	struct stat st;
	long rc;

	if (stat(path, &st))
		return 0;
	if (st.st_mode & 077 && st.st_uid == getuid()) {
		err_set(err, ERR_CONFIG, "%s can be read by others (mode %04o)", path,
			(unsigned)(st.st_mode & 07777));
		return err_hint(err, "chmod 600 %s", path);
	}
	if (!ssh_public_read(path, &blob) && is_unsupported_key(ssh, blob.data, blob.len))
		return 0;
	SSH(ssh, err, rc,
	    libssh2_userauth_publickey_fromfile_ex(ssh->session, user, (unsigned)strlen(user), NULL,
						   path, NULL));
	if (err->code)
		return -1;
	log_at(4, "key %s: %s", path, rc == 0 ? "accepted" : "not accepted");
	return rc == 0;
}

/* As login_by_file, for all key files that exist; `tried` gets their names. */
static int login_by_files(struct ssh *ssh, const struct ssh_target *target, struct buf *tried,
			  struct err *err)
{
	int rc = 0;

	for (size_t i = 0; !rc && target->keys && target->keys[i]; i++) {
		if (access(target->keys[i], F_OK) || text_ends(target->keys[i], ".pub"))
			continue;
		buf_addf(tried, "%s, ", target->keys[i]);
		rc = login_by_file(ssh, target->user, target->keys[i], err);
	}
	return rc;
}

int ssh_login(struct ssh *ssh, const struct ssh_target *target, struct err *err)
{
	scoped(buf) struct buf tried = BUF_INIT(300);
	int rc = target->keys_first ? login_by_files(ssh, target, &tried, err) : 0;

	if (!rc && login_by_agent(ssh, target, err))
		return 0;
	if (!rc && !err->code && !target->keys_first)
		rc = login_by_files(ssh, target, &tried, err);
	if (rc > 0)
		return 0;
	if (err->code)
		return -1;
	err_set(err, ERR_SSH, "%s@%s: no key was accepted (tried %sthe agent)", target->user,
		target->host, buf_str(&tried));
	err_because(err, CAUSE_DENIED);
	return err_hint(err,
			"check with: %s -o BatchMode=yes true; a key with a passphrase must be "
			"loaded into ssh-agent",
			target->ssh_command);
}
