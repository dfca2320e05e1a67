/*
 * kube_objects: reads a few fields of Kubernetes objects as kube-apiserver stores them in etcd: as
 * JSON, or as "k8s\0" and a protocol buffer.  So a metadata file needs no API server.  Messages:
 * k8s.io/apimachinery runtime/generated.proto (Unknown) and meta/v1/generated.proto, k8s.io/api
 * core/v1/generated.proto.
 */
#pragma once

#include "base/buf.h"
#include "base/err.h"
#include "etcd/proto.h"

#include <stdbool.h>
#include <stddef.h>

enum { KUBE_STORED_MAX = 2 * 1024 * 1024, KUBE_UID_SIZE = 64 };

/* etcd keys, after the --etcd-prefix. */
#define KUBE_SYSTEM_KEY "/namespaces/kube-system"
#define KUBEADM_CONFIG_KEY "/configmaps/kube-system/kubeadm-config"
#define KUBELET_CONFIG_KEY "/configmaps/kube-system/kubelet-config"

/*
 * Reads metadata.uid.  -1 (CONFIG): the object is encrypted or damaged, or has no uid of letters,
 * digits and '-'.
 */
int kube_object_uid(const void *value, size_t len, char out[KUBE_UID_SIZE], struct err *err);

/* Appends the text of one key of a ConfigMap.  -1 (CONFIG): as above, or there is no such key. */
int kube_object_config(const void *value, size_t len, const char *key, struct buf *out,
		       struct err *err);

/* Finds the object's own message in a stored value.  False: it is not a protocol buffer. */
bool kube_object_message(const void *value, size_t len, struct proto_field *raw);

/* Finds a text or message in the message `in`, by its field number.  False: there is none. */
bool kube_field(const struct proto_field *in, unsigned number, struct proto_field *out);
