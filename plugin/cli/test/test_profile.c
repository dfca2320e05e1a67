#include "base/certificate.h"
#include "base/file.h"
#include "base/test/check.h"
#include "base/yaml.h"
#include "node/node_local.h"
#include "plugin/cli/kit.h"
#include "plugin/cli/profile_parts.h"
#include "snapshot/age/age_keyfile.h"

#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#define CA_A "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"
#define CA_B "bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb"

static struct arena *arena;
static char home[64];
static char ca[FINGERPRINTS_SIZE]; /* of the kubeconfig, whose contexts are "admin" and "second" */
static struct options opts;
static struct err err;

static void put(const char *path, const char *text)
{
	scoped(buf) struct buf all = BUF_INIT(PROFILES_MAX);

	buf_adds(&all, text);
	CHECK(!file_make_parents(path, &err) && !file_replace(path, &all));
}

static const char *text_of(const char *path)
{
	scoped(buf) struct buf text = BUF_INIT(PROFILES_MAX);

	return file_read_path(path, 0, &text) ? NULL : arena_strdup(arena, buf_str(&text));
}

/* A home of its own, which is also the working directory. */
static void begin(void)
{
	scoped(certificate) struct certificate made = { 0 };

	arena = arena_new();
	strcpy(home, "/tmp/test_profile.XXXXXX");
	CHECK(mkdtemp(home) && !chdir(home) && getcwd(home, sizeof(home)) && !clearenv());
	setenv("HOME", home, 1);
	CHECK(!certificate_make("ca", "127.0.0.1", 1, &made, &err));
	CHECK(!certificate_fingerprints(buf_str(&made.ca), made.ca.len, ca));
	put(".kube/ca.crt", buf_str(&made.ca));
	put(".kube/config",
	    "{current-context: admin, users: [{name: u, user: {token: t}}], contexts: ["
	    "{name: admin, context: {cluster: c, user: u}},"
	    "{name: second, context: {cluster: c, user: u}}], clusters: [{name: c, cluster: "
	    "{server: 'https://127.0.0.1:1', certificate-authority: ca.crt}}]}");
}

static void end(void)
{
	snapshot_keys_release(&opts.keys);
	CHECK(!chdir("/") && !file_remove_tree(home));
	arena_free(arena);
}

/* What main() does before it runs the command. */
static int start(const char *line)
{
	char **argv = arena_alloc(arena, 32 * sizeof(*argv));
	int argc = 0;

	for (char *rest = arena_printf(arena, "x %s", line), *word; (word = strsep(&rest, " "));)
		argv[argc++] = word;
	snapshot_keys_release(&opts.keys);
	err = ERR_INIT;
	return options_parse(argc, argv, &opts, &err) ? -1 : profile_apply(&opts, arena, &err);
}

static const char *store_of(const char *line)
{
	return start(line) ? err.text : opts.store.from;
}

static struct tree *profile_of(const char *name, const char *yaml)
{
	struct tree *profile =
		tree_without(arena, yaml_parse(arena, yaml, strlen(yaml), 9999, &err), "");

	profile->key = name;
	return profile;
}

static void test_choice(void)
{
	begin();
	put(profile_path(arena),
	    arena_printf(arena,
			 "profiles:\n"
			 "  other: {context: admin, store: /other, cluster-ca: " CA_A "}\n"
			 "  own: {context: admin, store: /own, cluster-ca: %s}\n"
			 "  second: {store: /second, cluster-ca: " CA_A ", context-ca: %s}\n",
			 ca, ca));
	CHECK_STR(store_of("status"), "/own");
	CHECK_STR(store_of("list --context second"), "/second");
	CHECK_STR(store_of("status --profile second"), "/second");
	CHECK_STR(opts.kube.context, "second");
	CHECK_STR(store_of("status --profile none"), NULL);
	CHECK_STR(store_of("list --profile other"), "/other");
	CHECK_HAS(store_of("status --profile other"),
		  "\"other\" of ...another cluster...\"admin\"");
	CHECK_HAS(store_of("status --profile onw"), "no profile \"onw\"");
	CHECK_HAS(err.hint, "other, own, second");
	CHECK_HAS(store_of("status --profile own --kit k"), "cannot be combined");
	CHECK_HAS(store_of("status --profile none --kit k"), "cannot be combined");
	setenv("ETCD_BACKUP_PROFILE", "second", 1);
	CHECK_STR(store_of("list"), "/second");
	setenv("ETCD_BACKUP_KIT", "missing", 1);
	CHECK_STR(store_of("list --profile own"), "/own");
	end();

	begin();
	put(profile_path(arena), "profiles: {admin: {store: /other, cluster-ca: " CA_A "}}");
	CHECK_HAS(store_of("prune"), "another cluster");
	CHECK_INT(start("version"), 0);
	end();
}

static void test_precedence(void)
{
	begin();
	put("key", "");
	put(profile_path(arena),
	    "profiles: {admin: {store: s3://b/p, ssh-user: ops, ssh-port: 2222, ssh-key: id,"
	    " identity: [~/key, /gone], encrypt-to: [age1a, age1b], s3-region: own, s3-profile: "
	    "own,"
	    " nodes: [{name: a, address: 10.0.0.1, host-key: k}]}}");
	CHECK_INT(start("save"), 0);
	CHECK_STR(opts.store.to, "s3://b/p");
	CHECK_STR(opts.ssh.key, arena_printf(arena, "%s/.config/kubectl-etcd-backup/id", home));
	CHECK_STR(opts.keys.identity_files.items[0], arena_printf(arena, "%s/key", home));
	CHECK_INT(opts.keys.identity_files.count, 1);
	CHECK_INT(opts.save.encrypt_to.count, 2);
	CHECK_STR(opts.store.s3.profile, "own");
	CHECK_STR(opts.ssh.host_keys[0].key, "k");
	CHECK_STR(opts.discover.nodes, NULL);
	CHECK_INT(start("rebuild latest"), 0);
	CHECK_STR(opts.discover.nodes, "a=10.0.0.1");
	CHECK_INT(start("schedule"), 0);
	CHECK_STR(opts.store.s3.profile, NULL);

	setenv("ETCD_BACKUP_SSH_USER", "env", 1);
	setenv("ETCD_BACKUP_SSH_PORT", "1", 1);
	setenv("AWS_REGION", "env", 1);
	setenv("AWS_ACCESS_KEY_ID", "env", 1);
	CHECK_INT(start("save --ssh-port 3 --recipients-file r"), 0);
	CHECK_STR(opts.ssh.user, "env");
	CHECK_INT(opts.ssh.port, 3);
	CHECK_STR(opts.store.s3.region, "env");
	CHECK_STR(opts.store.s3.profile, NULL);
	CHECK_INT(opts.save.encrypt_to.count + opts.keys.identity_files.count, 0);
	end();
}

/* It has the real cluster's CAs, and may have its nodes' names, so the profile fits it. */
static void test_rehearsal(void)
{
	struct cluster copy = { .members = { { .node = "a", .address = "copy" } }, .count = 1 };

	begin();
	put(profile_path(arena),
	    "profiles: {admin: {nodes: [{name: a, address: real, pinned: true}]}}");
	CHECK_INT(start("rebuild latest --rehearsal"), 0);
	CHECK_STR(opts.discover.nodes, NULL);
	copy.members[0].is_rehearsal = true;
	known_cluster_pin(&opts.profile.known, &copy);
	CHECK_STR(copy.members[0].address, "copy");
	copy.members[0].is_rehearsal = false;
	known_cluster_pin(&opts.profile.known, &copy);
	CHECK_STR(copy.members[0].address, "real");
	end();
}

static void test_bad_profiles(void)
{
	static const struct {
		const char *line, *error, *hint;
	} cases[] = {
		{ "ssh-usr: ops", "config.yaml:4: unknown setting \"ssh-usr\"", "mean ssh-user?" },
		{ "node: []", "config.yaml:4: unknown", "mean nodes?" },
		{ "yes: true", "config.yaml:4: unknown", "help profile" },
		{ "nodes:\n    - {name: a, adress: b}", "config.yaml:5: unknown", "mean address?" },
		{ "nodes: [{name: a}]", "config.yaml:4: expected a node", "" },
		{ "nodes: a=10.0.0.1", "config.yaml:4: nodes: expected a list", "" },
		{ "nodes-since: today", "config.yaml:4: nodes-since: expected a time", "" },
		{ "store: [a]", "config.yaml:4: store: expected a string", "" },
		{ "ssh-port: high", "config.yaml:4: invalid value \"high\"", "" },
		{ "store: a: b", "config.yaml: YAML line 4", "" },
		{ "\nprofile: {}", "config.yaml:5: unknown", "mean profiles?" },
		{ "identity: [AGE-SECRET-KEY-1HUSH]", "config.yaml:4: identity: ...secret", "" },
		{ "store: https://a/b?sig=HUSH", "config.yaml:4: store: ...secret", "" },
		{ "s3-endpoint: https://me:HUSH@a", "config.yaml:4: s3-endpoint: ...secret", "" },
	};

	begin();
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		put(profile_path(arena),
		    arena_printf(arena, "profiles:\n  admin:\n    cluster: c\n    %s\n",
				 cases[i].line));
		CHECK_INT(start("status"), -1);
		CHECK_ERR(err, ERR_CONFIG, cases[i].error);
		CHECK_HAS(err.hint, cases[i].hint);
		CHECK(!strstr(err.text, "HUSH"));
	}
	put(profile_path(arena), "profiles: {admin: {store: 'sftp://me@host:22/a@b'}}");
	CHECK_STR(store_of("status"), "sftp://me@host:22/a@b");
	end();
}

static void test_write(void)
{
	enum profile_change change;

	begin();
	const char *path = profile_path(arena);
	const struct tree *first = profile_of("a", "{store: /a, etcd-ca: " CA_A "}");
	CHECK(!profile_write(first, true, &change, &err) && change == PROFILE_CREATED);
	CHECK(file_is_missing(".config"));
	CHECK(!profile_write(first, false, &change, &err) && change == PROFILE_CREATED);
	CHECK(!profile_write(first, false, &change, &err) && change == PROFILE_UNCHANGED);

	/* as with a repository of dotfiles */
	put("linked", arena_printf(arena, "# mine\n%s", text_of(path)));
	CHECK(!unlink(path) && !symlink("../../linked", path));
	CHECK(!profile_write(profile_of("b", "{store: /b}"), false, &change, &err));
	CHECK(!profile_write(profile_of("a", "{store: /c, etcd-ca: " CA_A "}"), false, &change,
			     &err));
	CHECK_INT(change, PROFILE_UPDATED);
	CHECK_INT(profile_write(profile_of("a", "{etcd-ca: " CA_B "}"), false, &change, &err), -1);
	CHECK_ERR(err, ERR_UNSAFE, "config.yaml:3: profile \"a\" is of another cluster");
	CHECK_STR(text_of("linked"), "# mine\nprofiles:\n  a:\n    store: /c\n    etcd-ca: " CA_A
				     "\n  b:\n    store: /b\n");
	end();
}

/* The profile repeats the command line, and made again it is the same. */
static void test_make(void)
{
	struct discovery d = { .api_answered = true,
			       .cluster.count = 1,
			       .hosts[0].ca_bundle = CA_A " " CA_A };
	enum profile_change change;

	begin();
	d.arena = arena;
	node_local_init(&d.hosts[0].node, "a");
	d.hosts[0].node.address = "10.0.0.1";
	d.hosts[0].node.host_key = "k";
	discover_open_fleet(&d, 1);
	put("key", "");
	CHECK_INT(
		start("save --to ./store --identity key --encrypt-to a --encrypt-to b --ssh-port 2 "
		      "--ssh-config none --nodes a=10.0.0.1 --s3-version-at x"),
		0);
	opts.profile.name = "prod";
	const struct tree *made = profile_make(&opts, &d, arena);
	CHECK(tree_same(
		tree_without(arena, made, " nodes-since "),
		profile_of("", arena_printf(arena,
					    "{context: admin, store: %s/store, identity: %s/key,"
					    " encrypt-to: [a, b], ssh-port: 2, ssh-config: none,"
					    " etcd-ca: " CA_A ", nodes: [{name: a, address:"
					    " 10.0.0.1, pinned: true, host-key: k}]}",
					    home, home))));
	CHECK_INT(profile_write(made, false, &change, &err), 0);
	CHECK_INT(start("save"), 0);
	d.hosts[0].node.host_key = NULL; /* it is down */
	CHECK_INT(profile_write(profile_make(&opts, &d, arena), false, &change, &err), 0);
	CHECK_INT(change, PROFILE_UNCHANGED);
	CHECK(known_cluster_is_newer(&opts.profile.known, now_unix() - 3600));
	CHECK(!known_cluster_is_newer(&opts.profile.known, now_unix()));
	fleet_free(d.fleet);
	end();
}

static const struct tree *kit_profile(const char *store, const char *key, const char *cluster_ca)
{
	return profile_of("prod",
			  arena_printf(arena,
				       "{store: %s, identity: %s, cluster-ca: %s, ssh-key: /gone,"
				       " recipients-file: recipients, s3-ca-file: s3.crt}",
				       store, key, cluster_ca));
}

static void test_kit(void)
{
	char recipient[AGE_RECIPIENT_TEXT], unused[AGE_RECIPIENT_TEXT];
	enum profile_change change;
	struct stat st;

	begin();
	const struct tree *profile = kit_profile("/store", "key", ca);
	CHECK(!kit_write("kit", profile, true, &change, &err) && file_is_missing("kit"));
	CHECK(!age_keygen("key", recipient, &err) && !age_keygen("key2", unused, &err));
	put("recipients", recipient);
	put("s3.crt", text_of(".kube/ca.crt"));
	CHECK(!kit_write("kit", profile, false, &change, &err) && change == PROFILE_CREATED);
	CHECK(!stat("kit", &st) && (st.st_mode & 0777) == 0600);
	const char *written = text_of("kit");
	CHECK_HAS(written, "kubectl etcd-backup rebuild --at last");

	CHECK(!kit_write("kit", profile, false, &change, &err) && change == PROFILE_UNCHANGED);
	CHECK_INT(kit_write("kit", kit_profile("/store", "key", CA_A), false, &change, &err), -1);
	CHECK_ERR(err, ERR_UNSAFE, "never overwritten: ...another cluster");
	CHECK_INT(kit_write("kit", kit_profile("/new", "key", ca), false, &change, &err), -1);
	CHECK_HAS(err.text, "another store, /store");
	CHECK_INT(kit_write("kit", kit_profile("/store", "key2", ca), false, &change, &err), -1);
	CHECK_HAS(err.text, "another key");
	CHECK_INT(kit_write("kit", kit_profile("/store", "to-be-made", ca), true, &change, &err),
		  -1);
	CHECK_INT(kit_write("key2", profile, false, &change, &err), -1);
	CHECK_HAS(err.text, "no recovery kit");
	CHECK_STR(text_of("kit"), written);

	CHECK(!kit_write("other", kit_profile("/other", "key", CA_A), false, &change, &err));
	CHECK_HAS(store_of("restore latest --kit other"), "the kit other is of another cluster");
	CHECK(!unlink("key") && !unlink("recipients") && !unlink("s3.crt"));
	CHECK_STR(store_of("restore latest --kit kit"), "/store");
	CHECK_INT(opts.keys.identities.count, 1);
	CHECK_STR(opts.save.encrypt_to.items[0], recipient);
	CHECK_STR(opts.store.s3.ca, text_of(".kube/ca.crt"));
	CHECK(!opts.ssh.key && !opts.store.s3.ca_file && !opts.profile.known.found);

	put("kit", arena_printf(arena, "# text\n%s#| prod:\n#|   stor: x\n", text_of("key2")));
	CHECK_HAS(store_of("list --kit kit"), "kit:6: unknown setting \"stor\"");
	end();
}

TESTS(TEST(test_choice), TEST(test_precedence), TEST(test_rehearsal), TEST(test_bad_profiles),
      TEST(test_write), TEST(test_make), TEST(test_kit))
