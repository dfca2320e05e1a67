/*
 * stored_object: the decoder of Kubernetes objects as kube-apiserver stores them in etcd: as JSON,
 * or as "k8s\0" and a protocol buffer.  It also tells whether an API server could decrypt a value.
 *
 * Fields have the names of their JSON form.  Of a protocol buffer only those in the table of
 * stored_object.c are seen, and none that is 0 or empty.
 */
#pragma once

#include "base/tree.h"
#include "db/etcd_db.h"

enum { KUBE_STORED_MAX = 2 * 1024 * 1024, KUBE_UID_SIZE = 64 };

/* etcd keys, after the --etcd-prefix. */
#define KUBE_SYSTEM_KEY "/namespaces/kube-system"
#define KUBEADM_CONFIG_KEY "/configmaps/kube-system/kubeadm-config"
#define KUBELET_CONFIG_KEY "/configmaps/kube-system/kubelet-config"
/* What only `kubeadm init` writes.  They are of many kinds, for somebody may delete all of some. */
#define KUBEADM_KEYS                                                               \
	KUBEADM_CONFIG_KEY, KUBELET_CONFIG_KEY, "/clusterroles/kubeadm:get-nodes", \
		"/clusterrolebindings/kubeadm:kubelet-bootstrap",                  \
		"/roles/kube-system/kubeadm:nodes-kubeadm-config",                 \
		"/rolebindings/kube-system/kubeadm:kubelet-config",                \
		"/serviceaccounts/kube-system/kube-proxy", "/daemonsets/kube-system/kube-proxy"
#define CLUSTER_INFO_KEY "/configmaps/kube-public/cluster-info"

/* An annotation of a Node. */
#define KUBEADM_SOCKET "kubeadm.alpha.kubernetes.io/cri-socket"

/* --- as a tree in the arena.  The functions that take an object also take NULL. */

/* NULL: the value is encrypted, damaged, or in another format. */
const struct tree *stored_object_read(struct arena *arena, const void *value, size_t len);

/* The object in db->keys whose key is db->prefix and `below`.  NULL: as above, or there is none. */
const struct tree *stored_object_find(const struct etcd_db *db, struct arena *arena,
				      const char *below);

/* metadata.NAME as a text; NULL if there is none. */
const char *stored_object_meta(const struct tree *object, const char *name);

/* metadata.uid; NULL unless it fits KUBE_UID_SIZE, and has only letters, digits and '-'. */
const char *stored_object_uid(const struct tree *object);

/* Whether it has a deletionTimestamp. */
bool stored_object_is_deleting(const struct tree *object);

/* An entry of a ConfigMap, as a text or parsed.  NULL: there is none, or it is not YAML. */
const char *stored_config(const struct tree *object, const char *key);
const struct tree *stored_config_yaml(struct arena *arena, const struct tree *object,
				      const char *key);

/*
 * Appends a stored protocol buffer with the uid and resourceVersion of `now`, as the body of a PUT.
 */
void stored_object_as_update(struct bolt_slice value, const struct tree *now, struct buf *out);

/* --- field by field, without allocating: for those who look at every entry of a WAL */

/* An object or one of its fields.  The slices point into the value; all 0 is "none". */
struct stored_field {
	struct bolt_slice name;
	struct bolt_slice bytes; /* a JSON string is without its quotes, but not unescaped */
	uint64_t number;         /* of a protocol buffer; in JSON the digits are in `bytes` */

	const struct stored_shape *shape; /* NULL: it is JSON */
	struct bolt_slice list;           /* the name of the JSON list that is being read */
};

/*
 * `kind` chooses the fields beyond metadata: "Lease"; "" for none; NULL for the value's own kind.
 */
struct stored_field stored_object_open(struct bolt_slice value, const char *kind);

/*
 * Takes the next field out of *in.  Each element of a list comes as a field with the list's name.
 */
bool stored_field_next(struct stored_field *in, struct stored_field *out);

/* The first field of that name. */
struct stored_field stored_field_get(struct stored_field in, const char *name);

/* The first field at a path of names, such as "spec.claimRef.uid".  The value may be empty. */
struct stored_field stored_field_at(struct bolt_slice value, const char *path);

/* A number, or 1 for a flag that is set; 0 for no field. */
uint64_t stored_field_number(struct stored_field field);

/*
 * A copy in the arena whose field at `path` has other bytes: a text that needs no escapes, or a
 * message in the value's own format.  Without bytes (all 0) a number or a list is removed.  A value
 * that lacks the field, or cannot be read, stays as it is.
 */
struct bolt_slice stored_object_with(struct arena *arena, struct bolt_slice value, const char *path,
				     struct bolt_slice bytes);

/* A Time or MicroTime in milliseconds since 1970; 0: it is none. */
uint64_t stored_field_time_ms(struct stored_field time);

/* --- encryption at rest */

/*
 * The value as it would be if its deletion had not begun, in the arena; *len is its length, before
 * and after.  It is `value` itself if that has no deletionTimestamp, or cannot be read.
 */
const char *stored_object_undeleted(struct arena *arena, const char *value, size_t *len);

bool stored_object_is_encrypted(const void *value, size_t len);

/*
 * The length of the name of the value's key, "k8s:enc:aescbc:v1:key1", with which it begins.  It is
 * printable, and at most 128 bytes long.  0: the value has none.
 */
size_t stored_object_key_name(struct bolt_slice value);

/* Whether an EncryptionConfiguration (NULL: none) has a key of that name, for any resource. */
bool stored_object_has_key(const struct tree *config, const char *name);

/*
 * Whether an API server with this EncryptionConfiguration (NULL: none) has a provider for the
 * value, judging by the name of its key.  `group` is "" for the core group.
 */
bool stored_object_has_provider(const struct tree *config, const char *resource, const char *group,
				const void *value, size_t len);
