/*
 * key_names: lists of the names of Kubernetes' encryption keys, with a space between them:
 * "k8s:enc:aescbc:v1:key1 k8s:enc:kms:v2:vault".  An encrypted value begins with such a name, which
 * is no secret.  A space within a name becomes "_".  Where a list is passed, NULL is an empty one.
 */
#pragma once

#include "base/tree.h"
#include "db/bolt_map.h"

enum { KEY_NAME_SIZE = 129, KEY_NAMES_SIZE = 2048 };

/* All 0 at first. */
struct key_names {
	char list[KEY_NAMES_SIZE];
	bool incomplete; /* a name did not fit */
};

/* Adds the key of a stored value, if it has one. */
void key_names_add(struct key_names *names, struct bolt_slice value);

/* Adds the keys of an EncryptionConfiguration, which is YAML.  False: the text is none. */
bool key_names_add_config(struct key_names *names, const char *text);

/* The same for the keys with which it encrypts: the first one of each resource's first provider. */
bool key_names_add_writing(struct key_names *names, const char *text);

/* Adds the keys of one item of its `providers`. */
void key_names_add_provider(struct key_names *names, const struct tree *provider);

/* All 0 at first.  Wipe it afterwards: it has the last bytes of the stream. */
struct key_scan {
	struct key_names names;
	uint8_t seam[2 * KEY_NAME_SIZE];
	size_t held; /* bytes in `seam` */
};

/*
 * Adds each name in the next bytes of a stream.  In a database that finds all keys that its values
 * need, but also those of old revisions and free pages.
 */
void key_scan_add(struct key_scan *scan, const void *data, size_t len);

/* Takes the first name out of *list.  False: it is empty. */
bool key_names_next(const char **list, char name[KEY_NAME_SIZE]);

bool key_names_has(const char *list, const char *name);

/* Whether `available` lacks one of `needed`; `name` is then the first of them. */
bool key_names_lack(const char *available, const char *needed, char name[KEY_NAME_SIZE]);
