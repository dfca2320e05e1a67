/*
 * azure_sas: the URL of a shared access signature (SAS), which is both the address of a container
 * and the right to use it.  Pure: it reads neither the environment nor a clock.
 */
#pragma once

#include "base/err.h"
#include "base/mem.h"

#include <stdint.h>

#define AZURE_SAS_VARIABLE "AZURE_STORAGE_SAS_URL"

struct azure_sas {
	const char *base;        /* "https://host[:port]" */
	const char *path;        /* "/container"; at an emulator "/account/container" */
	const char *token;       /* the query, still encoded.  Only this is a secret */
	const char *permissions; /* "racwdl"; "" if a stored access policy has them */
	uint64_t until;          /* seconds since 1970; 0: the URL does not say */
};

/*
 * Reads the SAS URL of that container, or of its storage account.  Strings live in the arena, which
 * the caller wipes.  -1: CONFIG; the error never quotes the query.
 */
int azure_sas_parse(struct arena *arena, const char *url, const char *container,
		    struct azure_sas *out, struct err *err);
