/*
 * `ssh -G HOST` reads OpenSSH's own files, with Host, Match and Include, and prints one "option
 * value" a line.  In some values it leaves the tokens (%h, %r; see ssh_config(5), TOKENS) to
 * whoever connects.
 */
#include "node/ssh/ssh_config.h"

#include "base/child.h"
#include "base/log.h"
#include "base/proc.h"
#include "node/quote.h"

#include <ctype.h>
#include <pwd.h>
#include <stdlib.h>
#include <unistd.h>

enum {
	PRINTED_MAX = 256 * 1024,
	ERRORS_MAX = 4096,
	FILES_MAX = 16,
	READ_MS = 20 * 1000,
	COMMAND_MAX = 64 * 1024
};

struct files {
	const char *path[FILES_MAX + 1]; /* ends with NULL */
	size_t count;
};

/* The options as `ssh -G` prints them. */
struct options {
	const char *hostname, *port, *user, *host_key_alias, *identity_agent, *proxy_jump,
		*proxy_command;
	bool identities_only, proxy_use_fdpass, accept_new, hash_known_hosts, certificates;
	bool is_strict;
	struct files user_known_hosts, global_known_hosts, identity_files;
};

/*
 * Looks up the name and home of our uid.  Returns false if it has no passwd(5) entry, as in many
 * containers; only then is $HOME used.
 */
static bool current_user(struct arena *arena, const char **name, const char **home)
{
	struct passwd entry, *found = NULL;
	char room[4096];

	if (!getpwuid_r(getuid(), &entry, room, sizeof(room), &found) && found) {
		*name = arena_strdup(arena, entry.pw_name);
		*home = arena_strdup(arena, entry.pw_dir);
		return true;
	}
	*name = "root";
	*home = getenv("HOME") ? getenv("HOME") : "/";
	return false;
}

/* What %TOKEN stands for; NULL: it is not expanded here.  `host` is what the user typed. */
static const char *token_value(char token, struct arena *arena, const struct ssh_target *to,
			       const char *host)
{
	const char *name = NULL, *home = NULL;

	if (token == 'd' || token == 'u')
		current_user(arena, &name, &home);
	switch (token) {
	case '%':
		return "%";
	case 'd':
		return home;
	case 'h':
		return to->host;
	case 'n':
		return host;
	case 'p':
		return arena_printf(arena, "%u", to->port);
	case 'r':
		return to->user;
	case 'u':
		return name;
	default:
		return NULL;
	}
}

/* Expands "~/" at the beginning, and tokens. */
static const char *expand_tokens(struct arena *arena, const char *text, const struct ssh_target *to,
				 const char *host)
{
	const char *out = "";

	if (strncmp(text, "~/", 2) == 0) {
		out = token_value('d', arena, to, host);
		text++;
	}
	for (;;) {
		size_t len = strcspn(text, "%");
		out = arena_printf(arena, "%s%.*s", out, (int)len, text);
		text += len;
		if (!*text)
			return out;
		const char *value = token_value(text[1], arena, to, host);
		out = arena_printf(arena, "%s%s", out, value ? value : "%");
		text += value ? 2 : 1;
	}
}

static void add_file(struct files *files, const char *path)
{
	if (files->count < FILES_MAX && strcmp(path, "none") != 0)
		files->path[files->count++] = path;
}

/* Paths, separated by spaces.  Each begins with a slash or, before OpenSSH 8.4, with "~/". */
static void add_files(struct arena *arena, struct files *files, const char *value)
{
	while (*value) {
		size_t len = 1;
		while (value[len] && strncmp(value + len, " /", 2) != 0 &&
		       strncmp(value + len, " ~/", 3) != 0)
			len++;
		add_file(files, arena_strndup(arena, value, len));
		value += len + (value[len] == ' ');
	}
}

static void read_option(struct arena *arena, const char *key, const char *value,
			struct options *out)
{
	const struct {
		const char *key, **value;
	} texts[] = {
		{ "hostname", &out->hostname },
		{ "port", &out->port },
		{ "user", &out->user },
		{ "hostkeyalias", &out->host_key_alias },
		{ "identityagent", &out->identity_agent },
		{ "proxyjump", &out->proxy_jump },
		{ "proxycommand", &out->proxy_command },
	};
	const struct {
		const char *key, *true_value;
		bool *value;
	} flags[] = {
		{ "identitiesonly", "yes", &out->identities_only },
		{ "stricthostkeychecking", "accept-new", &out->accept_new },
		{ "stricthostkeychecking", "true", &out->is_strict },
		{ "hashknownhosts", "yes", &out->hash_known_hosts },
		{ "proxyusefdpass", "yes", &out->proxy_use_fdpass },
	};

	for (size_t i = 0; i < LENGTH(texts); i++)
		if (strcmp(key, texts[i].key) == 0)
			*texts[i].value = value;
	for (size_t i = 0; i < LENGTH(flags); i++)
		if (strcmp(key, flags[i].key) == 0)
			*flags[i].value = strcmp(value, flags[i].true_value) == 0;
	out->certificates |= strcmp(key, "certificatefile") == 0;
	if (strcmp(key, "identityfile") == 0)
		add_file(&out->identity_files, value);
	else if (strcmp(key, "userknownhostsfile") == 0)
		add_files(arena, &out->user_known_hosts, value);
	else if (strcmp(key, "globalknownhostsfile") == 0)
		add_files(arena, &out->global_known_hosts, value);
}

/*
 * The argv of an `ssh -W` that connects us through the last jump host, which it reaches through
 * those before it.  It never prompts, and notices when a jump host is gone.
 */
static const char *const *proxy_by_jump(const struct ssh_settings *settings, const char *jump,
					const char *ssh, struct arena *arena,
					const struct ssh_target *to)
{
	const char **argv = arena_alloc(arena, 16 * sizeof(*argv));
	const char *comma = strrchr(jump, ','), *last = comma ? comma + 1 : jump;
	size_t n = 0;

	argv[n++] = ssh;
	argv[n++] = "-oBatchMode=yes";
	argv[n++] = "-oConnectTimeout=10";
	argv[n++] = "-oServerAliveInterval=15";
	argv[n++] = "-oServerAliveCountMax=4";
	if (settings->config) {
		argv[n++] = "-F";
		argv[n++] = settings->config;
	}
	if (comma) {
		argv[n++] = "-J";
		argv[n++] = arena_strndup(arena, jump, (size_t)(comma - jump));
	}
	argv[n++] = "-W";
	argv[n++] = arena_printf(arena, "[%s]:%u", to->host, to->port);
	argv[n++] = "--";
	/* ssh takes a port in its destination only as a URL */
	argv[n] = strncmp(last, "ssh://", 6) == 0 ? last : arena_printf(arena, "ssh://%s", last);
	return argv;
}

static const char *const *proxy_by_command(const char *command, struct arena *arena)
{
	const char **argv = arena_alloc(arena, 4 * sizeof(*argv));

	argv[0] = "/bin/sh";
	argv[1] = "-c";
	argv[2] = arena_printf(arena, "exec %s", command);
	return argv;
}

/* IdentityAgent is "SSH_AUTH_SOCK", a variable as "$NAME", "none", or a path. */
static const char *agent_socket(const char *value, struct arena *arena, const struct ssh_target *to,
				const char *host)
{
	if (!value || strcmp(value, "SSH_AUTH_SOCK") == 0)
		return NULL;
	if (strcmp(value, "none") == 0)
		return "";
	if (value[0] == '$')
		return getenv(value + 1) ? getenv(value + 1) : "";
	return expand_tokens(arena, value, to, host);
}

/* A file that the user named must exist; those of the configuration need not. */
static int apply_named_files(const struct ssh_settings *settings, struct options *options,
			     struct err *err)
{
	const char *const named[] = { settings->key, settings->known_hosts };

	for (size_t i = 0; i < 2; i++)
		if (named[i] && access(named[i], R_OK))
			return err_errno(err, ERR_CONFIG, "%s", named[i]);
	if (settings->key)
		options->identity_files = (struct files){ { settings->key }, 1 };
	if (settings->known_hosts)
		options->user_known_hosts = (struct files){ { settings->known_hosts }, 1 };
	return 0;
}

/* Whether a jump, [ssh://][USER@]HOST[:PORT], names `host`.  HOST may be [IPV6]. */
static bool jump_is_host(const char *jump, size_t len, const char *host)
{
	const char *end = jump + len, *at = text_last(jump, len, '@');

	if (at)
		jump = at + 1;
	else if (len > 6 && strncmp(jump, "ssh://", 6) == 0)
		jump += 6;
	bool bracket = jump < end && *jump == '[';
	jump += bracket;
	const char *stop = memchr(jump, bracket ? ']' : ':', (size_t)(end - jump));
	len = (size_t)((stop ? stop : end) - jump);
	return strlen(host) == len && strncasecmp(jump, host, len) == 0;
}

/*
 * The jumps that lead to the host.  If the host is itself in the list, only the jumps before it are
 * used: ssh would refuse the loop.
 */
static const char *jumps_to(const char *jump, const char *host, struct arena *arena)
{
	for (const char *at = jump; at && *at;) {
		size_t len = strcspn(at, ",");
		if (jump_is_host(at, len, host))
			return at == jump ? "none"
					  : arena_strndup(arena, jump, (size_t)(at - jump) - 1);
		at += len + (at[len] == ',');
	}
	return jump;
}

/* The command line that logs in as we do: `program` with our flags translated to ssh's. */
static const char *ssh_command(const char *program, const struct ssh_settings *settings,
			       const char *host, struct arena *arena)
{
	const char *port = settings->port ? arena_printf(arena, "%u", settings->port) : NULL;
	const struct {
		const char *flag, *value;
	} flags[] = { { "-F ", settings->config },
		      { "-J ", jumps_to(settings->jump, host, arena) },
		      { "-i ", settings->key },
		      { "-o UserKnownHostsFile=", settings->known_hosts },
		      { "-l ", settings->user },
		      { "-p ", port },
		      { "", host } };
	scoped(buf) struct buf out = BUF_INIT(COMMAND_MAX);

	buf_adds(&out, program);
	for (size_t i = 0; i < LENGTH(flags); i++)
		if (flags[i].value) {
			buf_addf(&out, " %s", flags[i].flag);
			quote_word(flags[i].value, &out);
		}
	return arena_strdup(arena, buf_str(&out));
}

/*
 * Builds ssh_target.master.  It never prompts, and detects a dead node after two minutes.  These
 * options override the user's configuration files.  Below INFO it would not log why a tunnel fails.
 */
static const char *master_command(const struct ssh_settings *settings, const char *host,
				  const struct ssh_target *to, struct arena *arena)
{
	const char *program =
		arena_printf(arena,
			     "exec %s -MNT -S \"$0\" -oControlPersist=no -oClearAllForwardings=yes "
			     "-oBatchMode=yes -oStrictHostKeyChecking=%s -oConnectTimeout=10 "
			     "-oServerAliveInterval=15 -oServerAliveCountMax=8 -oLogLevel=INFO%s",
			     to->program, to->accept_new ? "accept-new" : "yes",
			     settings->known_hosts ? " -oGlobalKnownHostsFile=/dev/null" : "");

	return ssh_command(program, settings, host, arena);
}

/* ssh takes a certificate from the file beside a key, too. */
static bool has_certificate(const struct files *keys, struct arena *arena)
{
	for (size_t i = 0; i < keys->count; i++)
		if (!access(arena_printf(arena, "%s-cert.pub", keys->path[i]), F_OK))
			return true;
	return false;
}

static const char *key_of(const struct ssh_settings *settings, const char *host)
{
	for (const struct ssh_host_key *at = settings->host_keys; at && at->address; at++)
		if (text_same(at->address, host))
			return at->key;
	return NULL;
}

/* `options` is in the arena: the target points into it. */
static int make_target(const struct ssh_settings *settings, const char *host,
		       struct options *options, const char *ssh, struct arena *arena,
		       struct ssh_target *to, struct err *err)
{
	uint64_t port = 0;
	const char *name, *home;

	current_user(arena, &name, &home);
	if (options->port && (parse_uint(options->port, 65535, &port) || !port))
		return err_set(err, ERR_CONFIG,
			       "the SSH configuration for %s has an invalid port: %s", host,
			       options->port);
	to->host = options->hostname ? options->hostname : host;
	to->port = settings->port ? settings->port : port ? (unsigned)port : 22;
	to->user = settings->user ? settings->user : options->user ? options->user : name;
	to->host_key_alias = options->host_key_alias;
	to->ssh_command = ssh_command("ssh", settings, host, arena);

	struct files *keys = &options->identity_files, *known = &options->user_known_hosts;
	for (size_t i = 0; i < keys->count; i++)
		keys->path[i] = expand_tokens(arena, keys->path[i], to, host);
	for (size_t i = 0; i < known->count; i++)
		if (known->path[i][0] == '~')
			known->path[i] = expand_tokens(arena, known->path[i], to, host);
	if (apply_named_files(settings, options, err))
		return -1;
	to->keys = keys->path;
	to->keys_first = settings->key != NULL;
	to->identities_only = options->identities_only && !settings->key;
	to->known_hosts = known->path;
	to->accept_new = options->accept_new;
	to->confirm = options->is_strict ? NULL : settings->confirm;
	to->host_key = to->accept_new && settings->hosts_are_new ? NULL : key_of(settings, host);
	to->program = settings->command ? settings->command : "ssh";
	if (ssh || settings->command)
		to->master = master_command(settings, host, to, arena);
	/* without the ssh program, libssh2 tries anyway: the key alone may be accepted */
	to->unsupported = !to->master         ? NULL
			  : settings->command ? ""
			  : options->certificates || has_certificate(keys, arena)
				  ? "user certificates"
			  : options->proxy_use_fdpass ? "ProxyUseFdpass"
						      : NULL;
	to->hash_known_hosts = options->hash_known_hosts;
	to->agent = agent_socket(options->identity_agent, arena, to, host);
	to->proxy = NULL;
	if (options->proxy_jump)
		to->proxy = proxy_by_jump(settings, options->proxy_jump, ssh, arena, to);
	else if (options->proxy_command)
		to->proxy = proxy_by_command(expand_tokens(arena, options->proxy_command, to, host),
					     arena);
	return 0;
}

int ssh_config_parse(const struct ssh_settings *settings, const char *host, const char *printed,
		     const char *ssh, struct arena *arena, struct ssh_target *out, struct err *err)
{
	struct options *options = arena_alloc(arena, sizeof(*options));

	for (char *rest = arena_strdup(arena, printed), *line; (line = strsep(&rest, "\n"));) {
		const char *key = strsep(&line, " ");
		if (line)
			read_option(arena, key, line, options);
	}
	for (size_t i = 0; i < options->global_known_hosts.count; i++) /* ssh prints them first */
		add_file(&options->user_known_hosts, options->global_known_hosts.path[i]);
	return make_target(settings, host, options, ssh, arena, out, err);
}

/* Uses our flags and ssh's defaults when `ssh -G` cannot run.  `why` completes "ssh ...". */
static int use_defaults(const struct ssh_settings *settings, const char *host, const char *why,
			struct arena *arena, struct ssh_target *out, struct err *err)
{
	static const struct options defaults = {
		.user_known_hosts = { { "~/.ssh/known_hosts", "/etc/ssh/ssh_known_hosts" }, 2 },
		.identity_files = { { "~/.ssh/id_ed25519", "~/.ssh/id_ecdsa", "~/.ssh/id_rsa" },
				    3 },
	};
	struct options *options = arena_alloc(arena, sizeof(*options));

	*options = defaults;
	if (settings->jump || (settings->config && strcmp(settings->config, "none") != 0))
		return err_set(err, ERR_CONFIG,
			       "--ssh-jump and --ssh-config need the ssh program, which %s", why);
	log_at(3, "%s: ignoring ~/.ssh/config: ssh %s", host, why);
	return make_target(settings, host, options, NULL, arena, out, err);
}

/* Runs `ssh -G` with our flags. */
static int print_options(const struct ssh_settings *settings, const char *host, const char *ssh,
			 uint64_t deadline, int cancel_fd, struct buf *out, struct err *err)
{
	static const char *const without_secrets[] = { "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN",
						       "AWS_CONTAINER_AUTHORIZATION_TOKEN",
						       "AZURE_STORAGE_SAS_URL", NULL };
	scoped(buf) struct buf errs = BUF_INIT(ERRORS_MAX);
	scoped(arena) struct arena *arena = arena_new();
	const char *port = arena_printf(arena, "%u", settings->port);
	const char *argv[16] = { ssh, "-G", "-T" };
	const char *const flags[][2] = { { "-F", settings->config },
					 { "-l", settings->user },
					 { "-p", settings->port ? port : NULL },
					 { "-J", jumps_to(settings->jump, host, arena) } };
	size_t n = 3;
	int status;

	for (size_t i = 0; i < LENGTH(flags); i++)
		if (flags[i][1]) {
			argv[n++] = flags[i][0];
			argv[n++] = flags[i][1];
		}
	argv[n++] = "--";
	argv[n] = host;
	struct proc_request request = { .argv = argv,
					.env = child_environment(arena, without_secrets),
					.input_fd = -1,
					.deadline = deadline_sooner(deadline, READ_MS),
					.cancel_fd = cancel_fd };
	if (proc_run(&request, out, &errs, &status, err))
		return err_in(err, "ssh -G %s", host);
	if (!status)
		return 0;
	err_set(err, ERR_CONFIG, "invalid SSH configuration for %s", host);
	err_add_last_line(err, buf_str(&errs));
	return err_hint(err, "check with: %s; --ssh-config none ignores the configuration files",
			ssh_command("ssh -G", settings, host, arena));
}

/* A node may have named the host, and "%h" in a ProxyCommand or Match exec gives it to a shell. */
static bool is_plain_host(const char *host)
{
	for (const char *at = host; *at; at++)
		if (!isalnum((unsigned char)*at) && !strchr("._-:%@+/", *at))
			return false;
	return *host != '-';
}

int ssh_config_read(const struct ssh_settings *settings, const char *host, uint64_t deadline,
		    int cancel_fd, struct arena *arena, struct ssh_target *out, struct err *err)
{
	scoped(mem) char *ssh = child_program("ssh");
	scoped(buf) struct buf printed = BUF_INIT(PRINTED_MAX);
	const char *name, *home;

	*out = (struct ssh_target){ .cancel_fd = cancel_fd };
	if (!is_plain_host(host))
		return err_set(err, ERR_CONFIG, "\"%.200s\" cannot be a host's name or address",
			       host);
	if (!ssh)
		return use_defaults(settings, host, "is not on the PATH", arena, out, err);
	if (!current_user(arena, &name, &home))
		return use_defaults(settings, host, "refuses to run as a uid without a user name",
				    arena, out, err);
	if (print_options(settings, host, ssh, deadline, cancel_fd, &printed, err))
		return -1;
	return ssh_config_parse(settings, host, buf_str(&printed), arena_strdup(arena, ssh), arena,
				out, err);
}
