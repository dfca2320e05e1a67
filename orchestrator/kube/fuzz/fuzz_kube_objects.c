/*
 * fuzz_kube_objects: the input as a stored Kubernetes object (kube_objects.c, stored_object.c).
 */
#include "base/mem.h"
#include "kube/kube_objects.h"
#include "kube/stored_object.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
	char uid[KUBE_UID_SIZE] = "";
	scoped(buf) struct buf out = BUF_INIT(4096);
	scoped(arena) struct arena *arena = arena_new();
	struct err err = ERR_INIT;

	if (!kube_object_uid(data, len, uid, &err) && (!uid[0] || strlen(uid) >= sizeof(uid)))
		abort();
	kube_object_config(data, len, "a", &out, &err);
	stored_object_is_deleting(stored_object_read(arena, data, len));
	return 0;
}
