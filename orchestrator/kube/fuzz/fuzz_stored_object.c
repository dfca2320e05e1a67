/*
 * fuzz_stored_object: the input as a stored Kubernetes object.
 */
#include "kube/stored_object.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
	scoped(arena) struct arena *arena = arena_new();
	const struct tree *object = stored_object_read(arena, data, len);
	const char *uid = stored_object_uid(object);
	struct stored_field meta = stored_field_get(
		stored_object_open((struct bolt_slice){ data, len }, NULL), "metadata");

	if (uid && (!uid[0] || strlen(uid) >= KUBE_UID_SIZE))
		abort();
	stored_config_yaml(arena, object, "a");
	for (struct stored_field f; stored_field_next(&meta, &f);)
		stored_field_time_ms(stored_field_get(f, "time"));
	return 0;
}
