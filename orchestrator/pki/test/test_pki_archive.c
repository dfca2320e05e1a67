/*
 * test_pki_archive: the control plane's files from a store and from a directory: which are taken,
 * what is refused, and what `verify` says.  The real tar compresses them, as in earlier versions.
 */
#include "pki/pki_archive.h"
#include "pki/test/made_host.h"
#include "pki/verify_pki.h"
#include "snapshot/encode.h"
#include "snapshot/test/collect.h"

#include <stdlib.h>

enum { MAX = 1024 * 1024 };

#define SUM "0000000000000000000000000000000000000000000000000000000000000001"
#define COMPRESS "tar -c --format=ustar -C $1 "
#define EXTERNAL_CA "rm .$p/ca.key; pod kube-controller-manager $p --cluster-signing-key-file="

static char root[] = "/tmp/test_pki_archive-XXXXXX";
static struct arena *arena;
static struct snapshot_keys ours, others, none;
static const struct ssh_settings ssh;
static const struct store_options store_options = { .ssh = &ssh };
static struct store *store;
static const char *directory, *ca;

static void set_up(void)
{
	const struct store_settings settings = { .cancel_fd = -1 };
	scoped(buf) struct buf print = BUF_INIT(MAX);
	struct err err = ERR_INIT;

	CHECK(mkdtemp(root) != NULL);
	arena = arena_new();
	directory = arena_printf(arena, "%s/store", root);
	made_host(root, "cp-1", "mkdir ../store");
	store = store_open(directory, &settings, &err);
	age_identity_new(&ours.identities.items[0]);
	age_identity_new(&others.identities.items[0]);
	ours.identities.count = others.identities.count = 1;
	shell(root, "openssl x509 -in $1/keys/ca.crt -outform der | sha256sum", NULL, &print);
	ca = arena_strndup(arena, buf_str(&print), 64);
}

static void put(const char *name, const struct buf *data, struct encoder *encoder)
{
	struct age_recipients to = { .count = 1 };
	struct encoder_settings settings = { .compress = { COMPRESS_ZSTD, 3 }, .recipients = &to };
	struct err err = ERR_INIT;

	memcpy(to.items[0], ours.identities.items[0].recipient, AGE_KEY);
	CHECK_INT(store_remove(store, name, &err), 0);
	scoped(store_put) struct store_put *object = store_put(store, name, &err);
	if (encoder)
		CHECK_INT(encoder_init(encoder, &settings, store_put_sink(object), &err), 0);
	struct sink *first = encoder ? encoder->first : store_put_sink(object);
	CHECK_INT(sink_write(first, data->data, data->len, &err) || sink_end(first, &err), 0);
	if (encoder)
		encoder_release(encoder);
}

/* Stores a snapshot of that day.  `compress` prints its archive; NULL: it has none. */
static struct snapshot saved(unsigned day, const char *compress)
{
	struct snapshot s = { .shown = arena_printf(arena, "d%u", day),
			      .location = directory,
			      .has_metadata = true,
			      .metadata = { .cluster = { .name = "prod", .id = 1, .count = 1 },
					    .member = "cp-1",
					    .sha256 = SUM,
					    .size = 33,
					    .db_size = 1,
					    .revision = day,
					    .taken_at = day * 86400ull,
					    .fingerprints[METADATA_CLUSTER_CA] = ca } };
	scoped(buf) struct buf text = BUF_INIT(MAX), tar = BUF_INIT(MAX);
	struct err err = ERR_INIT;
	static struct encoder encoder;

	s.metadata.cluster.members[0] = (struct member){
		.name = "cp-1", .node = "cp-1", .address = "a", .peer_url = "a", .data_dir = "/d"
	};
	if (compress) {
		const char *name = arena_printf(arena, "%s.pki.tar.zst.age", s.shown);
		CHECK_INT(shell(root, compress, NULL, &tar), 0);
		put(name, &tar, &encoder);
		s.metadata.control_plane_files =
			(struct metadata_stored){ name, arena_strdup(arena, encoder.stored.sha256),
						  encoder.stored.size, "zstd", "age" };
	}
	buf_addf(&text, "%33s", "");
	put(s.shown, &text, NULL);
	buf_clear(&text);
	CHECK_INT(metadata_write(&s.metadata, &text, &err), 0);
	put(arena_printf(arena, "%s.json", s.shown), &text, NULL);
	return s;
}

static int open_files(const struct snapshot *s, const char *dir, struct pki_archive *out,
		      struct err *err)
{
	const struct snapshot_settings settings = { .keys = &ours, .store = &store_options };

	*err = ERR_INIT;
	pki_archive_release(out);
	return pki_archive_open(&settings, s, dir ? arena_printf(arena, "%s/%s", root, dir) : NULL,
				out, err);
}

/* Returns its words. */
static const char *verify(const struct snapshot *s, const struct snapshot_keys *with,
			  struct err *err)
{
	struct verification v = { .arena = arena, .shown = "prod" };

	*err = ERR_INIT;
	const int failed = verify_pki(&v, store, &s->metadata, with, err);
	CHECK_INT(v.checks[0].ok, !failed);
	return v.checks[0].message;
}

/* Neither `verify` nor a rebuild takes it. */
static void check_refused(const struct snapshot *s, const char *message)
{
	scoped(pki_archive) struct pki_archive a = { .count = 0 };
	struct err err;

	verify(s, &ours, &err);
	CHECK_ERR(err, ERR_CORRUPT, message);
	CHECK_INT(open_files(s, NULL, &a, &err), -1);
	CHECK_HAS(err.text, message);
	CHECK(err.hint[0]);
}

static void test_whole(void)
{
	scoped(pki_archive) struct pki_archive a = { .count = 0 };
	struct err err;

	made_host(root, "cp-0", "rm .$p/sa.key; echo 'kind: X' >../kubeadm-config.yaml");
	const struct snapshot s = saved(1, COMPRESS "cp-0 cp-1 kubeadm-config.yaml");
	CHECK_INT(open_files(&s, NULL, &a, &err), 0);
	CHECK_STR(a.hosts[a.with_keys].name, "cp-1");
	CHECK_STR(a.cluster_ca, ca);
	CHECK(a.etcd_ca && !a.earlier);
	CHECK_STR(a.kubeadm_config, "kind: X\n");
	CHECK_HAS(verify(&s, &ours, &err), "21 files from 2 nodes");
	CHECK_HAS(verify(&s, &none, &err), "not opened");
	CHECK_INT(err.code, ERR_NONE);
	verify(&s, &others, &err);
	CHECK_INT(err.code, ERR_CONFIG);
}

static void test_link_is_written_again(void)
{
	scoped(pki_archive) struct pki_archive a = { .count = 0 }, again = { .count = 0 };
	scoped(collect) struct collect tar = collect_new(MAX);
	struct err err;

	made_host(root, "cp-1", "mv .$p etc/kubernetes/ssl; ln -s /etc/kubernetes/ssl .$p");
	CHECK_INT(open_files(&(struct snapshot){ .shown = "" }, "cp-1/etc/kubernetes", &a, &err),
		  0);
	CHECK_INT(pki_archive_write(&a, &tar.sink, &err), 0);
	CHECK_INT(pki_archive_parse(tar.got.data, tar.got.len, &again, &err), 0);
	CHECK_INT(pki_archive_check(&again, NULL, &err), 0);
	CHECK_STR(again.hosts[0].name, "cp-1");
	CHECK_STR(pki_host_resolve(&again.hosts[0], PKI_DIR), "/etc/kubernetes/ssl");
}

static void test_a_copy_is_given_to_root(void)
{
	scoped(pki_archive) struct pki_archive a = { .count = 0 };
	struct err err;

	made_host(root, "cp-1", "chmod -R a+rwX .; chown -R 1000 . 2>/dev/null || true");
	CHECK_INT(open_files(&(struct snapshot){ .shown = "" }, "cp-1", &a, &err), 0);
	CHECK_INT(pki_host_find(a.hosts, PKI_DIR "/ca.key")->uid, 0);
	CHECK_INT(pki_host_find(a.hosts, PKI_DIR "/ca.key")->mode, 0600);
	CHECK_INT(pki_host_find(a.hosts, PKI_DIR "/ca.crt")->mode, 0644);
	CHECK_INT(pki_host_find(a.hosts, PKI_DIR)->mode, 0755);
}

static void test_link_that_was_saved_as_a_dir(void)
{
	scoped(pki_archive) struct pki_archive a = { .count = 0 };
	struct err err;

	made_host(root, "cp-1", "sed -i s,/pki,/ssl,g etc/kubernetes/manifests/*");
	const struct snapshot s = saved(1, COMPRESS "cp-1");
	CHECK_INT(open_files(&s, NULL, &a, &err), 0);
	CHECK(pki_host_find(&a.hosts[0], "/etc/kubernetes/ssl/etcd/ca.key") != NULL);
}

static void test_bad_contents(void)
{
	static const struct {
		const char *script, *message;
	} cases[] = {
		{ "rm .$p/ca.key", "pki/ca.key is missing" },
		{ "rm .$p/sa.key", "pki/sa.key is missing" },
		{ "rm -r etc/kubernetes/manifests", "kube-apiserver.yaml" },
		{ "pod kube-apiserver $p $api --encryption-provider-config=$p/enc",
		  "enc is missing" },
		{ "ca .$p/ca", "the cluster CA differs" },
		{ "cp .$p/etcd/ca.key .$p", "is not the key of" },
		{ "ln -s /srv etc/link", "/etc/link leads to /srv" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		made_host(root, "cp-1", cases[i].script);
		const struct snapshot s = saved(1, COMPRESS "cp-1");
		check_refused(&s, cases[i].message);
	}
}

static void test_file_below_a_link(void)
{
	made_host(root, "cp-1", "ln -s kubernetes etc/link");
	const struct snapshot s = saved(
		1, COMPRESS "--transform s,^kubernetes,/etc/kubernetes,RH --hard-dereference cp-1 "
			    "cp-1/etc/link/pki/sa.pub");
	check_refused(&s, "lies below /etc/link");
}

/* Anybody has the CA's certificate, and can add one of their own. */
static void test_only_the_ca_with_the_key_counts(void)
{
	scoped(pki_archive) struct pki_archive a = { .count = 0 };
	struct err err;

	made_host(root, "cp-1", "cd .$p; ca own; cat own.crt >>ca.crt; mv own.key ca.key");
	const struct snapshot s = saved(1, COMPRESS "cp-1");
	CHECK_INT(open_files(&s, NULL, &a, &err), 0);
	CHECK(!strstr(a.cluster_ca, ca));
}

static void test_external_ca(void)
{
	scoped(pki_archive) struct pki_archive a = { .count = 0 };
	struct err err;

	made_host(root, "cp-1", EXTERNAL_CA);
	const struct snapshot s = saved(1, COMPRESS "cp-1");
	CHECK_HAS(verify(&s, &ours, &err), "pki/ca.key");
	CHECK_INT(err.code, ERR_NONE);
	CHECK_INT(open_files(&s, NULL, &a, &err), -1);
	CHECK_ERR(err, ERR_CONFIG, "pki/ca.key");
	CHECK_INT(shell(root, "cp $1/keys/ca.key $1/cp-1" PKI_DIR, NULL, NULL), 0);
	CHECK_INT(open_files(&s, "cp-1", &a, &err), 0);
}

static void test_damaged(void)
{
	struct err err;

	made_host(root, "cp-1", "");
	struct snapshot s = saved(1, COMPRESS "cp-1");
	s.metadata.cluster.members[0].node = "cp-2";
	verify(&s, &ours, &err);
	CHECK_ERR(err, ERR_CORRUPT, "no files of cp-2");
	s.metadata.control_plane_files.sha256 = SUM;
	check_refused(&s, "SHA-256...not match");
	verify(&s, &none, &err);
	CHECK_INT(err.code, ERR_CORRUPT);
	s.metadata.control_plane_files.size++;
	check_refused(&s, "bytes, but");
	CHECK_INT(store_remove(store, s.metadata.control_plane_files.name, &err), 0);
	check_refused(&s, "but missing");
}

static void test_earlier_files(void)
{
	scoped(pki_archive) struct pki_archive a = { .count = 0 };
	struct snapshot s = saved(4, NULL);
	struct err err;

	CHECK_INT(open_files(&s, NULL, &a, &err), -1);
	CHECK_INT(err.cause, CAUSE_MISSING);
	saved(2, COMPRESS "cp-1");
	const struct snapshot damaged = saved(3, "echo not-a-tar");
	CHECK_INT(open_files(&s, NULL, &a, &err), 0);
	CHECK_STR(a.earlier, "d2");
	CHECK_INT(open_files(&damaged, NULL, &a, &err), 0);
	CHECK_STR(a.earlier, "d2");
	s.metadata.fingerprints[METADATA_CLUSTER_CA] = SUM;
	CHECK_INT(open_files(&s, NULL, &a, &err), -1);
	CHECK_INT(err.cause, CAUSE_MISSING);
	CHECK_INT(open_files(&s, "cp-1", &a, &err), -1);
	CHECK_INT(err.code, ERR_UNSAFE);
}

static void tear_down(void)
{
	store_close(store);
	arena_free(arena);
	CHECK_INT(shell(root, "rm -r $1", NULL, NULL), 0);
}

TESTS(FIXTURE(set_up), TEST(test_whole), TEST(test_link_is_written_again),
      TEST(test_a_copy_is_given_to_root), TEST(test_link_that_was_saved_as_a_dir),
      TEST(test_bad_contents), TEST(test_file_below_a_link),
      TEST(test_only_the_ca_with_the_key_counts), TEST(test_external_ca), TEST(test_damaged),
      TEST(test_earlier_files), FIXTURE(tear_down))
