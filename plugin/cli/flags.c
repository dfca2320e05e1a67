#include "plugin/cli/flags.h"

#include "plugin/cli/options.h"

const struct flag global_flags[] = {
	{ GROUP_OUTPUT, "quiet", 'q', FLAG_BOOL, OPTION(print.quiet), NULL,
	  "No progress; errors are still shown" },
	{ GROUP_GENERAL, "v", 'v', FLAG_NUMBER, OPTION(verbose), "0",
	  "Log level: 1 what was skipped, 2 steps, 4 decisions, 6 requests" },
	{ GROUP_GENERAL, "help", 'h', FLAG_BOOL, OPTION(help), NULL, "Help for this command" },
	{ 0 },
};

/* clang-format off */
#define PROFILE_FLAGS \
	{ GROUP_PROFILE, "kit", 0, FLAG_TEXT, OPTION(profile.kit), "FILE", \
	  "The recovery kit, with the profile and the secret key" }, \
	{ GROUP_PROFILE, "profile", 0, FLAG_TEXT, OPTION(profile.name), "NAME", \
	  "The cluster's profile, or none (default: that of the context)" }, \
	{ GROUP_NODES, "context", 0, FLAG_TEXT, OPTION(kube.context), "NAME", \
	  "The name of the kubeconfig context to use" }, \
	{ GROUP_API, "kubeconfig", 0, FLAG_TEXT, OPTION(kube.kubeconfig), "FILE", \
	  "Path to the kubeconfig file to use for CLI requests" }
/* clang-format on */

const struct flag profile_flags[] = { PROFILE_FLAGS, { 0 } };

const struct flag cluster_flags[] = {
	PROFILE_FLAGS,
	{ GROUP_NODES, "nodes", 0, FLAG_TEXT, OPTION(discover.nodes), "NAME=ADDRESS,...",
	  "Use these control-plane nodes instead of asking the API server, e.g. when it is down" },
	{ GROUP_NODES, "ssh-jump", 0, FLAG_TEXT, OPTION(ssh.jump), "[USER@]HOST[:PORT],...",
	  "Reach the nodes through these hosts, like ssh -J" },
	{ GROUP_ACTION, "timeout", 0, FLAG_DURATION, OPTION(timeout_ms), "0",
	  "Give up after this long; 0: no limit" },
	{ GROUP_API, "as", 0, FLAG_TEXT, OPTION(kube.as), "NAME",
	  "Username to impersonate at the API server" },
	{ GROUP_API, "as-group", 0, FLAG_TEXTS, OPTION(kube.as_groups), "NAME",
	  "Group to impersonate; may be repeated" },
	{ GROUP_API, "as-uid", 0, FLAG_TEXT, OPTION(kube.as_uid), "UID", "UID to impersonate" },
	{ GROUP_API, "request-timeout", 0, FLAG_DURATION, OPTION(kube.request_timeout_ms), "10s",
	  "How long to wait for one request to the API server" },
	{ 0 },
};

const struct flag ssh_flags[] = {
	{ GROUP_NODES, "ssh-user", 0, FLAG_TEXT, OPTION(ssh.user), "USER",
	  "User to log in as: root, or a user with passwordless sudo (default: same as ssh)" },
	{ GROUP_NODES, "ssh-key", 0, FLAG_TEXT, OPTION(ssh.key), "FILE",
	  "Private key (default: the SSH agent's keys, then ~/.ssh)" },
	{ GROUP_SSH, "ssh-port", 0, FLAG_NUMBER, OPTION(ssh.port), "22", "SSH port" },
	{ GROUP_SSH, "ssh-known-hosts", 0, FLAG_TEXT, OPTION(ssh.known_hosts), "FILE",
	  "Known host keys (default: ~/.ssh/known_hosts, then the system's)" },
	{ GROUP_SSH, "ssh-config", 0, FLAG_TEXT, OPTION(ssh.config), "FILE",
	  "SSH config file (default: ~/.ssh/config, then the system's); none: no file" },
	{ GROUP_SSH, "ssh-command", 0, FLAG_TEXT, OPTION(ssh.command), "ssh",
	  "Connect with this OpenSSH client (default: only when libssh2 cannot connect)" },
	{ 0 },
};

const struct flag direct_flags[] = {
	{ GROUP_DIRECT, "endpoints", 0, FLAG_TEXT, OPTION(discover.endpoints), "URL,...",
	  "With --direct: get the member list from these members (the local member is tried "
	  "first)" },
	{ GROUP_DIRECT, "cacert", 0, FLAG_TEXT, OPTION(discover.cacert), "FILE",
	  "With --direct: etcd's CA (default: from this node's manifests)" },
	{ GROUP_DIRECT, "cert", 0, FLAG_TEXT, OPTION(discover.cert), "FILE",
	  "With --direct: client certificate (default: from this node's manifests)" },
	{ GROUP_DIRECT, "key", 0, FLAG_TEXT, OPTION(discover.key), "FILE",
	  "With --direct: client key (default: from this node's manifests)" },
	{ 0 },
};

const struct flag output_flags[] = {
	{ GROUP_OUTPUT, "output", 'o', FLAG_OUTPUT, OPTION(print.output), "wide|json|yaml|name",
	  "Output format" },
	{ GROUP_OUTPUT, "no-headers", 0, FLAG_BOOL, OPTION(print.no_headers), NULL,
	  "Print tables without headers" },
	{ 0 },
};

const struct flag document_flags[] = {
	{ GROUP_OUTPUT, "output", 'o', FLAG_OUTPUT, OPTION(print.output), "json|yaml",
	  "Output format" },
	{ 0 },
};

const struct flag run_name_flags[] = {
	{ GROUP_OUTPUT, "output", 'o', FLAG_OUTPUT, OPTION(print.output), "name",
	  "Print only the run's name to stdout, for scripts" },
	{ 0 },
};

const struct flag change_flags[] = {
	{ GROUP_ACTION, "yes", 'y', FLAG_BOOL, OPTION(run.yes), NULL,
	  "Do not ask for confirmation" },
	{ GROUP_ACTION, "without", 0, FLAG_TEXTS, OPTION(without.names), "MEMBER,...",
	  "Leave out these members, whose nodes will never come back" },
	{ GROUP_ACTION, "assume-down", 0, FLAG_BOOL, OPTION(without.assume_down), NULL,
	  "Assume that the --without nodes are down, even if this cannot be checked" },
	{ 0 },
};

const struct flag going_back_flags[] = {
	{ GROUP_ACTION, "keep-running", 0, FLAG_BOOL, OPTION(plan.keeps_running), NULL,
	  "Keep the present records of nodes, pods, Jobs and volumes, so that the controllers make "
	  "an ordinary rollout" },
	{ GROUP_ACTION, "bump-revision", 0, FLAG_CHOICE, OPTION(plan.bump_revision), "true|false",
	  "Bump revision numbers, so that controllers notice the change (default: true)" },
	{ 0 },
};

const struct flag restoring_flags[] = {
	{ GROUP_ACTION, "etcdutl", 0, FLAG_TEXT, OPTION(plan.etcdutl), "FILE",
	  "Copy this etcdutl to the nodes (default: take it from etcd's image, or from the node's "
	  "PATH)" },
	{ GROUP_ACTION, "restart-kubelets", 0, FLAG_TEXT, OPTION(plan.restart_kubelets),
	  "NAME=ADDRESS,...",
	  "Afterwards, restart the kubelet on these nodes, which joined after the snapshot" },
	{ 0 },
};

const struct flag report_flags[] = {
	{ GROUP_OUTPUT, "report", 0, FLAG_TEXT, OPTION(report), "FILE",
	  "Write a report (.html or .json), even if the run fails" },
	{ 0 },
};

const struct flag trial_flags[] = {
	{ GROUP_ACTION, "port-base", 0, FLAG_NUMBER, OPTION(drill.port_base), "12379",
	  "First of the three ports to use on each node" },
	{ GROUP_ACTION, "upload-etcd", 0, FLAG_TEXT, OPTION(plan.etcd), "FILE",
	  "Copy this etcd to the nodes (default: use the running etcd's binary)" },
	{ GROUP_ACTION, "etcd", 0, FLAG_TEXT, OPTION(pitr.etcd), "FILE",
	  "Run this etcd on the local machine, for the replay of --at or for drill --local" },
	{ GROUP_ACTION, "etcdutl", 0, FLAG_TEXT, OPTION(plan.etcdutl), "FILE",
	  "Copy this etcdutl to the nodes (default: take it from etcd's image, or from the node's "
	  "PATH)" },
	{ 0 },
};

const struct flag ignore_flags[] = {
	{ GROUP_ACTION, "ignore-check", 0, FLAG_CHECKS, OPTION(ignored), "NAME,...",
	  "Go on although these checks fail, and so accept:" },
	{ 0 },
};

const struct safety_check safety_checks[] = {
	{ "origin", OPTION(plan.ignores_origin), "force-other-cluster",
	  "a snapshot of another cluster" },
	{ "signature", OPTION(snapshot.ignores_signature), "force-signer",
	  "a snapshot that is signed under another etcd CA, and so may be forged" },
	{ "alarms", OPTION(plan.ignores_alarms), "force-corrupt",
	  "a snapshot with a CORRUPT alarm, which is then cleared" },
	{ "version", OPTION(plan.ignores_version), "force-version",
	  "manifests of an older Kubernetes than the data's" },
	{ "encryption", OPTION(plan.ignores_encryption), "force-encryption",
	  "data that is encrypted with a key that an API server lacks" },
	{ "unlisted-members", OPTION(plan.ignores_unlisted_members), "force-unlisted-member",
	  "a node that the other members do not list, which becomes a member again" },
	{ "volumes", OPTION(plan.ignores_volumes), NULL,
	  "data in which a volume that still exists is being deleted" },
	{ "writers", OPTION(plan.ignores_writers), NULL,
	  "an old and a new pod that can write to one volume at once" },
	{ "pki", OPTION(snapshot.ignores_pki), "force-pki",
	  "control plane files whose CAs or keys are not those of the snapshot" },
	{ "pods", OPTION(rebuild.ignores_pods), "force-pods",
	  "other static pods, such as kube-vip, that lack their image or network interface" },
	{ "history", OPTION(ignores_history), "force-split",
	  "a member that has data which the others lack; that data is kept" },
	{ 0 },
};

const struct flag snapshot_flags[] = {
	{ GROUP_STORE, "from", 0, FLAG_TEXT, OPTION(store.from), "URL",
	  "The store that holds SNAPSHOT: a directory, s3://bucket/prefix, "
	  "azure://container/prefix or "
	  "sftp://user@host/dir" },
	{ GROUP_STORE, "identity", 0, FLAG_TEXTS, OPTION(keys.identity_files), "FILE",
	  "File with age identities to decrypt with; may be repeated" },
	{ GROUP_STORE, "passphrase-file", 0, FLAG_TEXT, OPTION(keys.passphrase_file), "FILE",
	  "File with the passphrase; /dev/fd/N is an open descriptor" },
	{ 0 },
};

const struct flag pitr_flags[] = {
	{ GROUP_ACTION, "at", 0, FLAG_TEXT, OPTION(at), "POINT",
	  "Replay etcd's WAL up to a time (14:02:10, 10m, RFC 3339), a revision, or last; with "
	  "--from, SNAPSHOT may be left out, or given as POINT@SNAPSHOT" },
	{ GROUP_ACTION, "allow-incomplete", 0, FLAG_BOOL, OPTION(pitr.allow_incomplete), NULL,
	  "If --at is out of reach, take the last point before it, and lose what came after" },
	{ 0 },
};

const struct flag replay_flags[] = {
	{ GROUP_ACTION, "etcd", 0, FLAG_TEXT, OPTION(pitr.etcd), "FILE",
	  "With --at: replay on the local machine, with this etcd (default: on a node)" },
	{ GROUP_ACTION, "etcdutl", 0, FLAG_TEXT, OPTION(plan.etcdutl), "FILE",
	  "With --at: the etcdutl to use (default: the one beside etcd)" },
	{ 0 },
};

const struct flag store_flags[] = {
	{ GROUP_STORE, "from", 0, FLAG_TEXT, OPTION(store.from), "URL",
	  "The store: a directory, s3://bucket/prefix, azure://container/prefix or "
	  "sftp://user@host/dir" },
	{ GROUP_STORE, "cluster", 0, FLAG_TEXT, OPTION(store.cluster_name), "NAME",
	  "Only this cluster's snapshots; NAME may be a CLUSTER-ID from list -o wide" },
	{ 0 },
};

const struct flag recipient_flags[] = {
	{ GROUP_STORE, "cluster", 0, FLAG_TEXT, OPTION(store.cluster_name), "NAME",
	  "The cluster's name in the store (default: as in the kubeconfig)" },
	{ GROUP_STORE, "encrypt-to", 0, FLAG_TEXTS, OPTION(save.encrypt_to), "age1...",
	  "Encrypt for this age recipient; may be repeated" },
	{ GROUP_STORE, "recipients-file", 0, FLAG_TEXT, OPTION(save.recipients_file), "FILE",
	  "Encrypt for the age recipients in this file, one per line" },
	{ GROUP_STORE, "plaintext", 0, FLAG_BOOL, OPTION(save.plaintext), NULL,
	  "Allow an unencrypted snapshot in a remote store" },
	{ 0 },
};

const struct flag new_base_flags[] = {
	{ GROUP_STORE, "encrypt-to", 0, FLAG_TEXTS, OPTION(save.encrypt_to), "age1...",
	  "Encrypt the snapshot that is saved at the end for this age recipient; may be repeated" },
	{ GROUP_STORE, "recipients-file", 0, FLAG_TEXT, OPTION(save.recipients_file), "FILE",
	  "The same for the age recipients in this file, one per line" },
	{ 0 },
};

const struct flag skip_hash_flags[] = {
	{ GROUP_ACTION, "skip-hash-check", 0, FLAG_BOOL, OPTION(snapshot.skip_hash_check), NULL,
	  "Accept a snapshot with a missing or wrong hash if its pages and keys are intact, such "
	  "as a copy of member/snap/db or a file that etcdutl hashkv has read" },
	{ 0 },
};

const struct flag monitoring_flags[] = {
	{ GROUP_MONITORING, "metrics-file", 0, FLAG_TEXT, OPTION(monitoring.metrics_file),
	  "FILE.prom", "Write metrics for node_exporter's textfile collector" },
	{ GROUP_MONITORING, "push-metrics", 0, FLAG_TEXT, OPTION(monitoring.push_metrics), "URL",
	  "Send metrics to this Pushgateway" },
	{ GROUP_MONITORING, "cronjob", 0, FLAG_TEXT, OPTION(monitoring.cronjob), "NAMESPACE/NAME",
	  "When run by this CronJob: record an Event on it, and the outcome for `status`" },
	{ 0 },
};

const struct flag s3_flags[] = {
	{ GROUP_S3, "s3-endpoint", 0, FLAG_TEXT, OPTION(store.s3.endpoint), "URL",
	  "S3 server, when it is not AWS (default: AWS_ENDPOINT_URL_S3, AWS_ENDPOINT_URL, the "
	  "profile)" },
	{ GROUP_S3, "s3-region", 0, FLAG_TEXT, OPTION(store.s3.region), "NAME",
	  "Region (default: AWS_REGION, AWS_DEFAULT_REGION, the profile)" },
	{ GROUP_S3, "s3-profile", 0, FLAG_TEXT, OPTION(store.s3.profile), "NAME",
	  "Profile in ~/.aws (default: AWS_PROFILE)" },
	{ GROUP_S3, "s3-ca-file", 0, FLAG_TEXT, OPTION(store.s3.ca_file), "FILE",
	  "CA certificate of the S3 server (default: AWS_CA_BUNDLE, the system's)" },
	{ GROUP_S3, "s3-path-style", 0, FLAG_TEXT, OPTION(store.path_style), "true|false",
	  "Put the bucket into the path, not into the host name (default: true with an endpoint)" },
	{ GROUP_S3, "s3-sse", 0, FLAG_TEXT, OPTION(store.s3.sse), "AES256|aws:kms",
	  "Server-side encryption" },
	{ GROUP_S3, "s3-kms-key-id", 0, FLAG_TEXT, OPTION(store.s3.kms_key_id), "ID",
	  "Key for --s3-sse=aws:kms" },
	{ GROUP_S3, "s3-version-at", 0, FLAG_TEXT, OPTION(store.version_at), "TIME",
	  "Read a versioned bucket as it was at this time (RFC 3339), before objects were deleted "
	  "or overwritten" },
	{ 0 },
};

const struct flag keep_flags[] = {
	{ GROUP_ACTION, "keep-last", 0, FLAG_TEXT, OPTION(prune.last), "N",
	  "Keep the N newest; -1: all" },
	{ GROUP_ACTION, "keep-hourly", 0, FLAG_TEXT, OPTION(prune.hourly), "N",
	  "Keep the newest snapshot of each of the last N hours that have one" },
	{ GROUP_ACTION, "keep-daily", 0, FLAG_TEXT, OPTION(prune.daily), "N", "The same for days" },
	{ GROUP_ACTION, "keep-weekly", 0, FLAG_TEXT, OPTION(prune.weekly), "N",
	  "The same for weeks" },
	{ GROUP_ACTION, "keep-monthly", 0, FLAG_TEXT, OPTION(prune.monthly), "N",
	  "The same for months" },
	{ GROUP_ACTION, "keep-yearly", 0, FLAG_TEXT, OPTION(prune.yearly), "N",
	  "The same for years" },
	{ GROUP_ACTION, "keep-within", 0, FLAG_TEXT, OPTION(prune.within), "1y2m3d4h",
	  "Keep snapshots that are at most this much older than the newest" },
	{ GROUP_ACTION, "keep-wal", 0, FLAG_TEXT, OPTION(prune.wal), "7d",
	  "Keep so much of etcd's WAL, and the snapshots that it needs; -1: back to the "
	  "oldest snapshot that is kept (default: " KEEP_WAL_DEFAULT ")" },
	{ GROUP_ACTION, "keep-tag", 0, FLAG_TEXTS, OPTION(prune.tags), "TEXT",
	  "Keep snapshots with this tag; may be repeated" },
	{ GROUP_ACTION, "force", 0, FLAG_BOOL, OPTION(prune.force), NULL,
	  "Prune even if the newest snapshot looks wrong: much smaller, or a lower revision" },
	{ 0 },
};

const struct flag worker_flags[] = {
	{ GROUP_ACTION, "workers", 0, FLAG_TEXT, OPTION(rebuild.workers), "NAME=ADDRESS,...",
	  "If the API moves to another address, point the kubelets of these nodes to it" },
	{ 0 },
};
