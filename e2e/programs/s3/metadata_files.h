/*
 * metadata_files: a store that lists metadata files and does not give them all, for
 * test_store_s3.c.
 */
#pragma once

#include "e2e/programs/s3/replacing.h"
#include "store/catalog.h"

/* One that was removed since the listing is none; one that is refused is told beside the others. */
static void faults_metadata_files(void)
{
	static const char *const names[] = { "bad.json", "gone.json", "shut.json" };
	struct place place = at_faults("metadata");
	scoped(store) struct store *store = open_store(&place);
	scoped(catalog) struct catalog catalog = { .arena = NULL };
	struct err err = ERR_INIT;

	for (size_t i = 0; i < 3; i++)
		CHECK_INT(store_replace(store, names[i], "{", 1, &err), 0);
	CHECK_INT(catalog_read(store, &catalog, &err), 0);
	CHECK_STR(err.text, "");
	CHECK_INT(catalog.count, 2);
	CHECK_STR(catalog.entries[0].name, "shut");
	CHECK_INT(catalog.entries[0].state, CATALOG_UNREAD);
	CHECK_HAS(catalog.entries[0].error, "403 AccessDenied");
	CHECK_STR(catalog.entries[1].name, "bad");
}
