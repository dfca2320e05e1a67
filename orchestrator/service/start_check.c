#include "service/start_check.h"

#include "base/certificate.h"
#include "kube/static_pod.h"
#include "node/scripts.h"
#include "service/manifests.h"

#include <arpa/inet.h>

enum { PEM_MAX = 256 * 1024, ADDRESSES_MAX = 1024 * 1024 };

/* The flags of etcd and kube-apiserver that name a file.  No name is used by both. */
static const struct {
	const char *flag;
	enum { PLAIN, LEAF, CA } kind;
} file_flags[] = {
	{ "trusted-ca-file", CA },
	{ "peer-trusted-ca-file", CA },
	{ "client-ca-file", CA },
	{ "etcd-cafile", CA },
	{ "cert-file", LEAF },
	{ "peer-cert-file", LEAF },
	{ "tls-cert-file", LEAF },
	{ "etcd-certfile", LEAF },
	{ "kubelet-client-certificate", LEAF }, /* with it we ask for /readyz */
	{ "key-file", PLAIN },
	{ "peer-key-file", PLAIN },
	{ "tls-private-key-file", PLAIN },
	{ "etcd-keyfile", PLAIN },
	{ "kubelet-client-key", PLAIN },
	{ "requestheader-client-ca-file", PLAIN },
	{ "proxy-client-cert-file", PLAIN },
	{ "proxy-client-key-file", PLAIN },
	{ "service-account-key-file", PLAIN },
	{ "service-account-signing-key-file", PLAIN },
	{ "encryption-provider-config", PLAIN },
	{ "audit-policy-file", PLAIN },
	{ "admission-control-config-file", PLAIN },
	{ "authentication-config", PLAIN },
	{ "authorization-config", PLAIN },
};

enum { FILE_FLAGS = LENGTH(file_flags) };

struct start {
	const struct service *service;
	struct node *node;
	const char *program;
	struct settings settings;
	uint64_t deadline;
};

static int check_not_forced(const struct settings *settings, struct err *err)
{
	if (!settings_is_true(settings_get(settings, "force-new-cluster")))
		return 0;
	err_set(err, ERR_UNSAFE,
		"%s has --force-new-cluster: at its next start this etcd drops all other members",
		settings->source);
	if (!text_ends(settings->source, "/etcd.yaml"))
		return err_hint(err, "on that host, remove it there");
	return err_hint(err, "on that node: sed -i /force-new-cluster/d %s", settings->source);
}

/* " (line 7 of PATH)", where a flag stands that is given without dashes; "": it was not found. */
static const char *find_line(const struct start *s, const char *path, const char *flag)
{
	scoped(buf) struct buf text = BUF_SECRET(MANIFEST_MAX);
	size_t number = 1;

	if (!flag || node_read(s->node, path, s->deadline, &text, NO_ERR))
		return "";
	const char *word = arena_printf(s->settings.arena, "--%s", flag);
	for (char *rest = text.data, *line; (line = strsep(&rest, "\n")); number++) {
		const char *at = strstr(strsep(&line, "#"), word);
		if (at && strchr("= \r\"',]", at[strlen(word)]))
			return arena_printf(s->settings.arena, " (line %zu of %s)", number, path);
	}
	return "";
}

/* The flag that this line of a log refuses, without dashes; NULL: it refuses none. */
static const char *find_unknown_flag(struct arena *arena, const char *line)
{
	const char *at = strstr(line, "flag provided but not defined");

	if (!at && !(at = strstr(line, "unknown flag")))
		return NULL;
	at += strcspn(at, "-");
	at += strspn(at, "-");
	return arena_strndup(arena, at, strcspn(at, "= \""));
}

/* The image or another kind of volume may have a file, so the log must say that it is missing. */
static int check_volumes(const struct start *s, const char *line, struct err *err)
{
	for (size_t i = 0; i < FILE_FLAGS && strstr(line, "no such file"); i++) {
		const char *flag = file_flags[i].flag, *given = settings_get(&s->settings, flag),
			   *path;
		struct err why = ERR_INIT;
		if (!given || !strstr(line, given) ||
		    !settings_path(&s->settings, flag, &path, &why))
			continue;
		err_set(err, ERR_UNSAFE, "%s does not find its --%s: %s%s", s->program, flag,
			why.text, find_line(s, s->settings.source, flag));
		return err_hint(err, "on that node, mount the file in %s, or remove the flag",
				s->settings.source);
	}
	return 0;
}

/* Fails if the settings explain why the program has ended with that line of its log. */
static int check_end(const struct start *s, const char *line, struct err *err)
{
	const char *source = s->settings.source, *flag = find_unknown_flag(s->settings.arena, line);
	const bool is_live_pod = strncmp(source, MANIFESTS "/", sizeof(MANIFESTS)) == 0;
	const char *copy = is_live_pod ? manifests_find_override(s->node, s->program,
								 s->settings.arena, s->deadline)
				       : NULL;

	if (copy) {
		err_set(err, ERR_UNSAFE,
			"kubelet uses %s instead of %s.yaml, and %s has ended: %s%s", copy,
			s->program, s->program, line, find_line(s, copy, flag));
		return err_hint(err, "on that node, move that copy out of " MANIFESTS);
	}
	if (!flag)
		return is_live_pod ? check_volumes(s, line, err) : 0;
	err_set(err, ERR_UNSAFE, "%s does not start: %s%s", s->program, line,
		find_line(s, source, flag));
	return err_hint(err, "on that node, correct or remove the flag in %s", source);
}

static int check_flags(const struct start *s, struct err *err)
{
	struct service today = *s->service;
	struct settings now = s->settings;
	struct service_end end;

	/* a rollback starts with earlier settings, but its undo with today's again */
	today.earlier_run = NULL;
	if (s->service->earlier_run &&
	    today.driver->settings(&today, s->settings.arena, s->deadline, &now, err) &&
	    err->code != ERR_CONFIG)
		return -1;
	*err = ERR_INIT;
	if (check_not_forced(&s->settings, err) || (now.source && check_not_forced(&now, err)))
		return -1;
	/* only the program knows its flags; its log is about today's */
	if (!text_same(now.source, s->settings.source) ||
	    !service_last_end(s->service, NULL, s->deadline, &end))
		return 0;
	return check_end(s, end.line, err);
}

static int check_files(const struct start *s, struct err *err)
{
	const char *paths[PROBE_PATHS_MAX], *missing = NULL;
	bool there[PROBE_PATHS_MAX];
	size_t count = 0;

	for (size_t i = 0; i < FILE_FLAGS; i++) {
		paths[count] = settings_try_path(&s->settings, file_flags[i].flag);
		count += paths[count] != NULL;
	}
	for (const struct tree *at = s->settings.needs->first; at && count < PROBE_PATHS_MAX;
	     at = at->next)
		paths[count++] = at->text;
	if (count && probe_exist(s->node, paths, count, s->deadline, there, err))
		return -1;
	for (size_t i = 0; i < count; i++)
		if (!there[i] && (!missing || !strstr(missing, paths[i])))
			missing = arena_join_list(s->settings.arena, missing, ", ", paths[i]);
	if (!missing)
		return 0;
	err_set(err, ERR_UNSAFE, "%s cannot start without %s", s->program, missing);
	return err_hint(err, "take it out of %s; or put it back: kubectl etcd-backup repair files",
			s->settings.source);
}

static int evaluate_certificate(const struct start *s, const char *path, bool is_ca,
				const struct validity *valid, uint64_t now, struct err *err)
{
	if (now < valid->from) {
		err_set(err, ERR_UNSAFE, "%s is not valid before %s", path, TIME_TEXT(valid->from));
		return err_hint(err, "check that node's clock: timedatectl");
	}
	if (now <= valid->until)
		return 0;
	err_set(err, ERR_UNSAFE, "%s has expired on %s", path, TIME_TEXT(valid->until));
	if (s->service->member && !s->service->member->image)
		return err_hint(
			err, "renew it with the tool that has installed etcd; then restart etcd");
	if (is_ca) /* it would warn, and report success */
		return err_hint(err, "kubeadm certs renew cannot renew a CA: see \"Manual Rotation "
				     "of CA Certificates\" in the documentation of Kubernetes");
	return err_hint(err, "to renew it with kubeadm and the cluster's own configuration: "
			     "kubectl etcd-backup repair certs");
}

/* Reads all of them, for *end.  The first that is wrong is the error: the CAs come first. */
static int check_certificates(const struct start *s, uint64_t *end, struct err *err)
{
	struct err first = ERR_INIT;
	uint64_t now = 0;

	for (size_t i = 0; file_flags[i].kind != PLAIN; i++) {
		const char *path = settings_try_path(&s->settings, file_flags[i].flag);
		const bool is_ca = file_flags[i].kind == CA;
		scoped(buf) struct buf pem = BUF_SECRET(PEM_MAX); /* it may have the key, too */
		struct validity valid;
		if (!path)
			continue;
		if ((!now && node_read_clock(s->node, s->deadline, &now, err)) ||
		    node_read(s->node, path, s->deadline, &pem, err))
			return -1;
		if (certificate_validity(buf_str(&pem), pem.len, is_ca, &valid)) {
			err_set(err, ERR_UNSAFE, "%s contains no certificate", path);
			return err_hint(err, "to replace it: kubectl etcd-backup repair files");
		}
		*end = !*end || valid.until < *end ? valid.until : *end;
		if (!first.code)
			evaluate_certificate(s, path, is_ca, &valid, now, &first);
	}
	if (!first.code)
		return 0;
	*err = first;
	return -1;
}

/* `list` is what `ip -o address` prints: "2: eth0 inet 10.0.0.1/24 ...". */
static bool can_listen_on(const char *host, const char *list)
{
	const int family = strchr(host, ':') ? AF_INET6 : AF_INET;
	char text[INET6_ADDRSTRLEN];
	struct in6_addr address = IN6ADDR_ANY_INIT;

	if (inet_pton(family, host, &address) != 1 || IN6_IS_ADDR_UNSPECIFIED(&address) ||
	    !inet_ntop(family, &address, text, sizeof(text)) || text_is_loopback(text))
		return true;
	scoped(mem) char *with_mask = mem_printf(" %s/", text),
			 *with_peer = mem_printf(" %s peer ", text);
	return strstr(list, with_mask) || strstr(list, with_peer);
}

/* A node that has got another address, as by DHCP, serves on until its next start. */
static int check_addresses(const struct start *s, struct err *err)
{
	static const char *const flags[] = { "listen-client-urls", "listen-peer-urls",
					     "listen-metrics-urls", "bind-address" };
	scoped(buf) struct buf list = BUF_INIT(ADDRESSES_MAX);
	int unknown = 0;

	for (size_t i = 0; i < LENGTH(flags); i++)
		for (const char *at = settings_get(&s->settings, flags[i]); at;
		     at = strchr(at, ',') ? strchr(at, ',') + 1 : NULL) {
			scoped(mem) char *host = strstr(at, "://") ? url_host(at) : mem_strdup(at);
			if (!list.len && !unknown &&
			    node_try(s->node, argv(SH(addresses)), s->deadline, &list, &unknown,
				     err))
				return -1;
			if (unknown || can_listen_on(host, buf_str(&list)))
				continue;
			err_set(err, ERR_UNSAFE,
				"%s cannot listen on %s (--%s): the node does not have that "
				"address",
				s->program, host, flags[i]);
			err_because(err, CAUSE_MISSING);
			return err_hint(err, "give the node that address again; or %s",
					s->service->member && s->service->member->unit
						? "replace it in etcd's settings and certificates"
						: "make the cluster follow: kubectl etcd-backup "
						  "repair address");
		}
	return 0;
}

/* Looks twice: a process that keeps ending has its port for a moment. */
static int check_ports(const struct start *s, struct err *err)
{
	const char *secure = settings_get(&s->settings, "secure-port");
	unsigned wanted[3] = { 0 }, port = 0;
	uint64_t number;
	struct pids own;

	if (secure && !parse_uint(secure, 65535, &number)) {
		wanted[0] = (unsigned)number;
	} else {
		wanted[0] = url_port(settings_get(&s->settings, "listen-client-urls"));
		wanted[1] = url_port(settings_get(&s->settings, "listen-peer-urls"));
	}
	for (int look = 0; look < 2 && wanted[0]; look++) {
		if (probe_listening(s->node, settings_get(&s->settings, "bind-address"), wanted,
				    s->deadline, &port, err) ||
		    (port && (s->service->member ? probe_etcd(s->node, s->service->member,
							      s->deadline, &own, err)
						 : probe_processes(s->node, s->program, NULL, NULL,
								   s->deadline, &own, err))))
			return -1;
		if (!port || own.count)
			return 0;
	}
	if (!port)
		return 0;
	err_set(err, ERR_UNSAFE, "%s cannot start: another process listens on its port %u",
		s->program, port);
	return err_hint(err, "stop that process; on that node: ss -ltnp sport = :%u", port);
}

int start_check(const struct service *service, uint64_t deadline, uint64_t *certificate_end,
		struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	struct start s = { service, service->node, service->programs[0], .deadline = deadline };

	*certificate_end = 0;
	if (service->driver->settings(service, arena, deadline, &s.settings, err)) {
		err->code = err->code == ERR_CONFIG ? ERR_UNSAFE : err->code;
		return -1;
	}
	if (!s.settings.source) /* the driver's own checks say so */
		return 0;
	return check_files(&s, err) || check_certificates(&s, certificate_end, err) ||
			       check_flags(&s, err) || check_addresses(&s, err) ||
			       check_ports(&s, err)
		       ? -1
		       : 0;
}
