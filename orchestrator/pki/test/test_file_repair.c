/*
 * test_file_repair: what counts as a fault among three control planes' files, and how it is
 * repaired.
 */
#include "base/json.h"
#include "base/public_keys.h"
#include "base/temp_dir.h"
#include "base/test/tool.h"
#include "kube/key_names.h"
#include "pki/collect.h"
#include "pki/file_repair.h"
#include "pki/survey.h"

#include <stdlib.h>

#define ONE "k8s:enc:aescbc:v1:one"
#define TWO "k8s:enc:aescbc:v1:two"
#define CONFIG PKI_DIR "/enc.yaml"

enum { HOSTS = 3, STORED = HOSTS }; /* directories 0 to 2 are the hosts, and 3 is a saved one */

/* `good` and `other` are two PKIs.  The scripts of the cases may call the last three functions. */
static const char functions[] =
	"cd $1; k=etc/kubernetes; p=$k/pki; m=$k/manifests\n"
	"pem=var/lib/kubelet/pki/kubelet-client-current.pem\n"
	"new() { f=$1; shift; openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes "
	"-subj /CN=$(basename $f) -keyout $f.key -out $f.crt \"$@\" 2>/dev/null; }\n"
	"leaf() { new $p/$1 -days 30 -CA $p/$2.crt -CAkey $p/$2.key; }\n"
	"sa() { openssl genrsa -traditional -out $1.key 1024 2>/dev/null\n"
	" openssl pkey -in $1.key -pubout -out $1.pub; }\n"
	"pki() (mkdir -p $1/$p/etcd $1/$m $1/${pem%/*}; cd $1\n"
	" for c in ca front-proxy-ca etcd/ca; do new $p/$c -days 3650; done\n"
	" leaf apiserver ca; leaf etcd/server etcd/ca; sa $p/sa\n"
	" cat $p/apiserver.crt $p/apiserver.key >$pem; for c in admin scheduler kubelet; do\n"
	" echo \"users: [user: {client-certificate-data: $(base64 -w0 $p/apiserver.crt),"
	" client-key-data: $(base64 -w0 $p/apiserver.key)}]\" >$k/$c.conf; done)\n"
	"pod() { n=$1; shift; { printf 'spec:\\n  containers:\\n  - name: %s\\n' $n\n"
	" printf '    image: r/x:v1.37.2\\n    command:\\n'; printf '    - %s\\n' $n \"$@\"\n"
	" echo '    volumeMounts: [{name: k, mountPath: /etc/kubernetes},"
	" {name: d, mountPath: /var/lib/etcd}]'\n"
	" echo '  volumes: [{name: k, hostPath: {path: /etc/kubernetes}},"
	" {name: d, hostPath: {path: /var/lib/etcd}}]'; } >$h/$m/$n.yaml; }\n"
	"host() { h=$1; rm -rf $h; cp -a good $h\n"
	" pod etcd --name=cp-$h --data-dir=/var/lib/etcd --trusted-ca-file=/$p/etcd/ca.crt"
	" --initial-advertise-peer-urls=https://10.0.0.$h:2380 --cert-file=/$p/etcd/server.crt"
	" --key-file=/$p/etcd/server.key --initial-cluster=cp-$h=https://10.0.0.$h:2380\n"
	" pod kube-apiserver --advertise-address=10.0.0.$h --client-ca-file=/$p/ca.crt"
	" --tls-cert-file=/$p/apiserver.crt --tls-private-key-file=/$p/apiserver.key"
	" --service-account-key-file=/$p/sa.pub --service-account-signing-key-file=/$p/sa.key"
	" --encryption-provider-config=/$p/enc.yaml --tls-sni-cert-key=/$p/a,/$p/b\n"
	" pod kube-scheduler --kubeconfig=/$k/scheduler.conf; keys $h one; }\n"
	"keys() { echo \"resources: [{resources: [secrets], providers: [aescbc: {keys: "
	"[{name: $2, secret: $2}${3:+,{name: $3, secret: $3\\}}]}]}]\" >$1/$p/enc.yaml; }\n"
	"recreate() { cp -a other/$k $1/etc; }\n"
	"rotate() { cp -a other/. $1; }\n";

static struct temp_dir root;
static struct pki_host stored;

static void read_host(size_t i, struct pki_host *host)
{
	scoped(mem) char *directory = mem_printf("%s/%zu", root.path, i);
	scoped(mem) char *name = mem_printf("cp-%zu", i);
	scoped(mem) char *cat = mem_printf("cat $1/%zu" KUBELET_CLIENT_PEM, i);
	scoped(buf) struct buf pem = BUF_INIT(64 * 1024);
	struct err err = ERR_INIT;
	const char *left_out;

	pki_host_init(host, name);
	CHECK_INT(pki_files_read_dir(directory, host, &left_out, &err), 0);
	CHECK_INT(shell(root.path, cat, NULL, &pem), 0);
	const struct tar_entry file = { KUBELET_CLIENT_PEM, .data = pem.data, .len = pem.len };
	CHECK_INT(pki_host_add(host, &file, &err), 0);
}

/* The metadata of a snapshot that was taken with those files. */
static const struct metadata *describe(const struct pki_host *files)
{
	static char token[SHA256_TEXT], etcd[FINGERPRINTS_SIZE];
	static const struct metadata metadata = { .fingerprints[METADATA_TOKEN_KEY] = token,
						  .cluster.ca_fingerprint = etcd };
	const char *key = pki_host_text(files, PKI_DIR "/sa.pub"),
		   *ca = pki_host_text(files, PKI_DIR "/etcd/ca.crt");

	digest_sha256_hex(key, strlen(key), token);
	CHECK_INT(certificate_fingerprints(ca, strlen(ca), etcd), 0);
	return &metadata;
}

/* Three good hosts, after that script.  The store knows the CA of `stored`. */
static struct file_facts *make_facts(const char *script, const char *needed_keys)
{
	scoped(mem) char *all = mem_printf("%s[ -d good ] || { pki good; pki other; }\n"
					   "for i in 0 1 2 3; do host $i; done\n%s",
					   functions, script);
	struct file_facts *facts = mem_zalloc(sizeof(*facts));
	static char ca[FINGERPRINTS_SIZE];
	struct err err = ERR_INIT;

	if (!root.path)
		CHECK_INT(temp_dir_make("/tmp", "file-repair", &root, &err), 0);
	CHECK_INT(shell(root.path, all, NULL, NULL), 0);
	pki_host_release(&stored);
	read_host(STORED, &stored);
	const char *pem = pki_host_text(&stored, PKI_DIR "/ca.crt");
	CHECK_INT(certificate_fingerprints(pem, strlen(pem), ca), 0);
	*facts = (struct file_facts){ .count = HOSTS,
				      .data_dir = "/var/lib/etcd",
				      .newest = describe(&stored),
				      .newest_is_signed = true,
				      .stored_cas = ca,
				      .needed_keys = needed_keys };
	for (size_t i = 0; i < HOSTS; i++) {
		read_host(i, &facts->hosts[i].files);
		facts->hosts[i].is_control_plane = facts->hosts[i].has_etcd_pod = true;
		facts->hosts[i].now = now_unix();
	}
	file_faults_find(facts);
	return facts;
}

static const struct pki_host *find_stored(void *arg, size_t host, const struct file_fault *fault,
					  const char **shown, struct err *err)
{
	const struct file_facts *facts = arg;

	*shown = "the store";
	if (file_fault_fits(fault, &facts->hosts[host].files, &stored))
		return &stored;
	err_set(err, ERR_UNSAFE, "it is not stored");
	return NULL;
}

static int read_nothing(void *arg, struct err *err)
{
	(void)arg, (void)err;
	return 0;
}

/*
 * Repairs the first host.  Returns a line for each change, and one for what restarts; or the error.
 */
static const char *repair_first(struct file_facts *facts, bool renews)
{
	struct host_repair repairs[HOSTS] = { { true, .name = "cp-0", .address = "10.0.0.0" } };
	const struct repair_sources sources = { find_stored, read_nothing, facts };
	struct arena *arena = facts->hosts[0].files.arena;
	struct err err = ERR_INIT;
	const char *lines = "";

	repairs->named = facts->hosts[0].gives_way;
	if ((renews ? file_repair_renew(facts, repairs, &err)
		    : file_repair_restore(facts, &sources, repairs, &err)) ||
	    file_repair_finish(&facts->hosts[0].files, repairs, "apiVersion: v", false, &err))
		return arena_printf(arena, "error: %s", err.text);
	for (const struct tree *at = repairs->changes->first; at; at = at->next)
		lines = arena_printf(arena, "%s%s %s; ", lines, at->key + sizeof(KUBERNETES_DIR),
				     at->text);
	return arena_printf(arena, "%srestarts %s", lines, repairs->restarts);
}

static void test_faults_and_repairs(void)
{
	static const struct {
		const char *script, *needed_keys;
		const char *evidence, *repair; /* of the first host; NULL: nothing is wrong */
		bool others_too;
	} cases[] = {
		{ .script = "", .needed_keys = ONE },
		/*
		 * an external CA; a rotation that is done, or under way; a manifest by another name
		 */
		{ .script = "rm ?/$p/ca.key ?/$p/etcd/ca.key 0/$k/admin.conf" },
		{ .script = "for i in 0 1 2; do rotate $i; keys $i two; done", .needed_keys = TWO },
		{ .script =
			  "cat other/$p/ca.crt >>0/$p/ca.crt; cat other/$p/sa.pub >>0/$p/sa.pub" },
		/*
		 * a CA that was extended; sa.key in a rotation; a configuration that is never read
		 */
		{ .script = "openssl x509 -in good/$p/ca.crt -key good/$p/ca.key -days 9999 "
			    ">0/$p/ca.crt" },
		{ .script = "mv 0/$p/sa.pub 0/$p/old.pub; cp other/$p/sa.* 0/$p\n"
			    "sed -i '/account-key-file/{p;s/sa.pub/old.pub/}' 0/$m/*" },
		{ .script = "sed -i 's#=/.*/enc.yaml#=/run/enc.yaml#; s#/var/lib/etcd#/run#' "
			    "0/$m/*apiserver*" },
		{ "sed -i 3,5d 0/$p/sa.key", NULL, "sa.key is not the key of sa.pub",
		  "pki/sa.key from cp-1", false },
		{ "rm 0/$p/sa.key; cp other/$p/sa.key 1/$p", NULL, "sa.key is missing",
		  "pki/sa.key from cp-2", true },
		/* nothing on cp-1 needs its foreign key; and an upgrade is under way */
		{ "rm 0/$p/sa.key 1/$m/*; cp other/$p/sa.* 1/$p", NULL, "sa.key is missing",
		  "pki/sa.key from cp-2", true },
		{ "rm 0/$m/*; sed -i s/v1.37/v1.38/ 2/$m/*", NULL, "etcd.yaml is missing",
		  "error: cp-0: no manifest tells its version", false },
		{ .script = "mv 0/$m/kube-scheduler.yaml 0/$m/scheduler.yml" },
		{ "rm -r 0/$p", ONE, "pki/ca.crt is missing, and",
		  "pki/ca.key from cp-1...enc.yaml from cp-1...apiserver.key made by...restarts "
		  "etcd",
		  false },
		{ "rm -r [012]/$p", NULL, "is missing", "pki/sa.key from the store", true },
		{ "recreate 0", NULL, "ca.crt was recreated",
		  "ca.crt from cp-1...kubelet.conf made by kubeadm; admin.conf made", false },
		{ "for i in 0 1 2; do recreate $i; done", NULL, "ca.crt was recreated",
		  "etcd/ca.key from the store...etcd/server.crt made by", true },
		{ "cp other/$p/sa.* 0/$p", NULL, "sa.pub differs from that of cp-1",
		  "sa.pub from cp-1; pki/sa.key from cp-1; restarts kube-apiserver", false },
		{ "cp other/$p/apiserver.key 0/$p", NULL, "apiserver.crt does not fit its key",
		  "apiserver.crt made by kubeadm...restarts kube-apiserver", false },
		{ "rm [012]/$p/ca.key 3/$p/ca.key 0/$p/apiserver.crt", NULL,
		  "apiserver.crt is missing", "apiserver.crt from the store", false },
		{ ": >0/$k/scheduler.conf", NULL, "scheduler.conf is damaged",
		  "scheduler.conf made by kubeadm; restarts kube-controller-manager", false },
		{ "rm 0/$m/kube-scheduler.yaml; sed -i s/v1.37/v1.36/ [123]/$m/*", NULL,
		  "kube-scheduler.yaml is missing", "error: cp-0: ...not stored", false },
		{ "keys 0 two", ONE " " TWO, "needs the encryption key " ONE,
		  "enc.yaml gets " ONE " from cp-1; restarts kube-apiserver", true },
		/* nothing is encrypted with it yet */
		{ "keys 2 two one", ONE, "cp-2 encrypts with the key " TWO,
		  "enc.yaml gets " TWO " from cp-2; restarts kube-apiserver", true },
		{ .script = "keys 2 one two", .needed_keys = ONE },
		{ "keys 0 one", TWO, "lacks it", "error: ...not stored", true },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		scoped(file_facts) struct file_facts *facts =
			make_facts(cases[i].script, cases[i].needed_keys);
		struct arena *arena = facts->hosts[0].files.arena;
		const int before = check_failures;
		CHECK_INT(file_faults_text(&facts->hosts[1], arena) != NULL, cases[i].others_too);
		CHECK_STR(facts->hosts[0].expired, NULL);
		if (cases[i].evidence) {
			CHECK_HAS(file_faults_text(facts->hosts, arena), cases[i].evidence);
			CHECK_HAS(repair_first(facts, false), cases[i].repair);
		} else {
			CHECK_STR(file_faults_text(facts->hosts, arena), NULL);
		}
		if (check_failures != before)
			fprintf(stderr, "in the case: %s\n", cases[i].script);
	}
}

#define TWO_WRONG "for i in 0 1; do cp other/$p/sa.* $i/$p; done"
#define PARKED "mv 0/$m/kube-scheduler.yaml 0/$m/.parked"

static void test_evidence_and_risk(void)
{
	static const struct {
		const char *script;
		const char *evidence, *repair, *risk; /* of the first host */
		const char
			*running; /* for each API server, the host whose sa.pub it uses, or '-' */
		bool not_signed, named;
	} cases[] = {
		{ TWO_WRONG, "differs from that of cp-2, which the newest signed",
		  "sa.key from cp-2", .risk = "sa.pub may have been changed" },
		{ TWO_WRONG, "cp-2, which is in use", "sa.key from cp-2", "changed", "2--",
		  .not_signed = true },
		/* The snapshot was taken after the files had been changed. */
		{ TWO_WRONG "; cp other/$p/sa.* 3/$p", "in use", "sa.key from cp-2", "changed",
		  .running = "222" },
		{ TWO_WRONG, "nothing proves", "error: ", "changed", .running = "00-" },
		{ "cp other/$p/sa.* 0/$p", "nothing proves", "error: ", "changed",
		  .not_signed = true },
		{ "cp other/$p/sa.* 0/$p", "nothing proves", "sa.key from cp-1", "changed",
		  .not_signed = true, .named = true },
		{ "for i in 0 1; do cp other/$p/etcd/* $i/$p/etcd; done", "etcd/ca.crt differs",
		  "etcd/ca.key from cp-2", .risk = "changed" },
		{ "rm -r 0/$p", "is missing", .repair = "sa.key from cp-1" },
		{ "rm -r [012]/$p", "is missing", .repair = "sa.key from the store" },
		{ "rm 0/$p/sa.*", "is missing", "from cp-1", .running = "-1-", .not_signed = true },
		{ "rm 0/$p/sa.*", "is missing", "from cp-1", "nothing proves", .not_signed = true },
		{ "rm 0/$p/ca.key 0/$p/apiserver.*", "is missing", "ca.key from cp-1",
		  .risk = "ca.key may have been removed" },
		{ "rm 0/$m/kube-scheduler.yaml", "is missing", "from cp-1",
		  .risk = "kube-scheduler may have been stopped on purpose" },
		{ PARKED, "is missing, but .../.parked", "from /etc/kubernetes/manifests/.parked",
		  .risk = "stopped" },
		{ PARKED, "/.parked", "from cp-1", "stopped", .named = true },
		{ "sed -i '7s/^ //' 0/$m/kube-scheduler.yaml", "is damaged (YAML line 7",
		  "from cp-1", .risk = "changed" },
		{ "sed -i.bak '7s/^ //' 0/$m/kube-scheduler.yaml",
		  "line 7...kubelet uses ...yaml.bak", "error: ", .risk = "changed" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		scoped(file_facts) struct file_facts *facts = make_facts(cases[i].script, NULL);
		struct surveyed_host *hosts = facts->hosts;
		struct arena *arena = hosts->files.arena;
		const char *running = cases[i].running;
		const int before = check_failures;
		for (size_t k = 0; running && k < HOSTS; k++)
			if (running[k] != '-')
				hosts[k].token_keys = public_keys_of(
					arena, pki_host_text(&hosts[running[k] - '0'].files,
							     PKI_DIR "/sa.pub"));
		facts->newest_is_signed = !cases[i].not_signed;
		hosts->gives_way = cases[i].named;
		file_faults_find(facts);
		CHECK_HAS(file_faults_text(hosts, arena), cases[i].evidence);
		if (cases[i].risk)
			CHECK_HAS(file_faults_risk(facts, hosts), cases[i].risk);
		else
			CHECK_STR(file_faults_risk(facts, hosts), NULL);
		CHECK_HAS(repair_first(facts, false), cases[i].repair);
		if (check_failures != before)
			fprintf(stderr, "in case %zu: %s\n", i, cases[i].script);
	}
}

static void test_the_only_manifest_is_not_replaced_for_a_typo(void)
{
	scoped(file_facts) struct file_facts *facts =
		make_facts("sed -i '7s/^ //' [0-9]/$m/kube-scheduler.yaml", NULL);

	facts->newest = NULL;
	facts->newest_is_signed = false;
	file_faults_find(facts);
	CHECK_HAS(facts->hosts->faults->advice, "correct that file...repair files cp-0");
}

static void test_key_ids_of_an_api_server(void)
{
	static const char text[] = "{\"keys\": [{}, {\"kid\": \"else\"}, "
				   "{\"kid\": \"47DEQpj8HBSa-_TImW-5JCeuQeRkm5NMpJWZG3hSuFU\"}]}";
	scoped(arena) struct arena *arena = arena_new();
	const struct tree *jwks = json_parse(arena, text, strlen(text), sizeof(text), NO_ERR);
	char hash[SHA256_TEXT];

	digest_sha256_hex("", 0, hash);
	CHECK_STR(public_keys_of_jwks(arena, jwks), hash);
	CHECK_STR(public_keys_of_jwks(arena, NULL), NULL);
}

static void test_etcd_gets_its_own_name_and_cannot_found_a_cluster(void)
{
	scoped(file_facts) struct file_facts *facts = make_facts("rm 0/$m/etcd.yaml", NULL);
	const struct member *member = &facts->hosts[0].files.member;

	CHECK_STR(repair_first(facts, false), "manifests/etcd.yaml from cp-1; restarts etcd");
	CHECK_STR(member->name, "cp-0");
	CHECK_STR(member->peer_url, "https://10.0.0.0:2380");
	CHECK_STR(member->initial_cluster, "cp-1=https://10.0.0.1:2380,cp-0=https://10.0.0.0:2380");
}

/* The manifest is of a newer Kubernetes than the saved one, and the file has a newer key. */
static void test_a_lost_flag_returns_and_nothing_is_taken_away(void)
{
	scoped(file_facts) struct file_facts *facts =
		make_facts("sed -i '/encryption-provider/d; s/v1.37/v1.38/' [012]/$m/*; keys 0 two",
			   ONE " " TWO);
	const struct pki_host *files = &facts->hosts[0].files;

	CHECK_HAS(repair_first(facts, false), "gets --encryption-provider-config from the store");
	CHECK_STR(files->api.version, "v1.38.2");
	CHECK_STR(pki_host_keys(files), TWO " " ONE);
	const char *config = pki_host_text(files, CONFIG);
	CHECK(strstr(config, "identity") > strstr(config, "one"));
}

static void test_flags_that_name_the_cluster_are_not_readdressed(void)
{
	scoped(file_facts) struct file_facts *facts =
		make_facts("rm 0/$m/kube-apiserver.yaml; sed -i 's#^    - kube-apiserver#&\\n"
			   "    - --etcd-servers=https://10.0.0.1:2379,https://10.0.0.2:2379\\n"
			   "    - --service-account-issuer=https://10.0.0.1#' 1/$m/*",
			   NULL);

	CHECK_HAS(repair_first(facts, false), "kube-apiserver.yaml from cp-1");
	const char *text = pki_host_text(&facts->hosts[0].files, API_MANIFEST);
	CHECK_HAS(text, "servers=https://10.0.0.1:");
	CHECK_HAS(text, "issuer=https://10.0.0.1");
	CHECK_HAS(text, "address=10.0.0.0");
}

static void test_what_the_caller_must_know(void)
{
	scoped(file_facts) struct file_facts *facts =
		make_facts("rm [012]/$p/enc.yaml 1/$k/admin.conf", TWO);
	const struct repair_sources sources = { find_stored, read_nothing, facts };
	struct host_repair repairs[HOSTS] = { { .wanted = true },
					      { .wanted = true, .named = true } };
	struct host_repair renewals[HOSTS] = { { .wanted = true } };
	struct err err = ERR_INIT;

	CHECK_INT(file_repair_restore(facts, &sources, repairs, &err), 0);
	CHECK_STR(repairs[0].lost_key, TWO);
	CHECK_STR(tree_string(repairs[1].changes, KUBERNETES_DIR "/admin.conf"), "made by kubeadm");
	CHECK_INT(file_repair_renew(facts, renewals, &err), 0);
	CHECK_STR(renewals[0].lost_key, TWO);
}

static void test_a_worker_with_an_external_member_is_no_control_plane(void)
{
	scoped(file_facts) struct file_facts *facts = make_facts("rm 0/$m/* 0/$k/admin.conf", NULL);
	const struct host found = { .reached = true };

	CHECK(!survey_is_control_plane(&facts->hosts[0].files, &found, true));
	CHECK(survey_is_control_plane(&facts->hosts[0].files, &found, false));
}

static void test_an_expired_admin_conf_alone_is_no_finding(void)
{
	scoped(file_facts) struct file_facts *facts =
		make_facts("cd 0; new a -days 1 -CA $p/ca.crt -CAkey $p/ca.key\n"
			   "echo \"users: [user: {client-certificate-data: $(base64 -w0 a.crt),"
			   " client-key-data: $(base64 -w0 a.key)}]\" >$k/admin.conf",
			   NULL);

	facts->hosts[0].now += 10ull * 24 * 3600;
	file_faults_find(facts);
	CHECK_STR(facts->hosts[0].expired, NULL);
	CHECK(!file_fault_of(facts->hosts, KUBERNETES_DIR "/admin.conf"));
}

static void test_expiry(void)
{
	const uint64_t year = 365ull * 24 * 3600;
	scoped(file_facts) struct file_facts *facts = make_facts("rm 2/$p/ca.key", NULL);

	facts->hosts[0].now += year;
	facts->hosts[1].now += 20 * year;
	facts->hosts[2].now += year;
	file_faults_find(facts);
	CHECK_HAS(facts->hosts[0].expired, "apiserver.crt has expired");
	CHECK_STR(facts->hosts[0].no_renewal, NULL);
	CHECK_HAS(facts->hosts[1].no_renewal, "cannot renew the CA");
	CHECK_HAS(facts->hosts[2].no_renewal, "is not on the node");
	CHECK_HAS(repair_first(facts, true),
		  "kubelet.conf made by...scheduler.conf renewed...restarts etcd");
	facts->hosts[0].now += 20 * year;
	file_faults_find(facts);
	CHECK_HAS(repair_first(facts, true), "error: cp-0: ...cannot renew the CA");
}

static void tear_down(void)
{
	struct err err = ERR_INIT;

	pki_host_release(&stored);
	CHECK_INT(temp_dir_remove(&root, &err), 0);
}

TESTS(TEST(test_faults_and_repairs), TEST(test_evidence_and_risk),
      TEST(test_the_only_manifest_is_not_replaced_for_a_typo), TEST(test_key_ids_of_an_api_server),
      TEST(test_etcd_gets_its_own_name_and_cannot_found_a_cluster),
      TEST(test_a_lost_flag_returns_and_nothing_is_taken_away),
      TEST(test_flags_that_name_the_cluster_are_not_readdressed),
      TEST(test_what_the_caller_must_know),
      TEST(test_a_worker_with_an_external_member_is_no_control_plane),
      TEST(test_an_expired_admin_conf_alone_is_no_finding), TEST(test_expiry), FIXTURE(tear_down))
