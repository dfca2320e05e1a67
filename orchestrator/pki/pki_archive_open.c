#include "pki/pki_archive.h"

#include "pki/collect.h"
#include "snapshot/decode.h"
#include "store/stored_keys.h"

enum { ARCHIVE_MAX = (CLUSTER_MEMBERS_MAX + 1) * PKI_HOST_BYTES_MAX };

static int read_encrypted(struct store *store, const struct metadata_stored *expected,
			  struct buf *out, struct err *err)
{
	struct store_object object;
	bool missing = false;
	char text[SHA256_TEXT];

	if (store_stat(store, expected->name, &object, &missing, err))
		return missing ? err_set(err, ERR_CORRUPT,
					 "the archive is listed in the metadata but missing")
			       : -1;
	if (object.size != expected->size)
		return err_set(err, ERR_CORRUPT, "it has %llu bytes, but its metadata says %llu",
			       (unsigned long long)object.size, (unsigned long long)expected->size);
	if (store_read(store, expected->name, out, err)) {
		if (err->code == ERR_CONFIG) /* it is too large */
			err->code = ERR_CORRUPT;
		return -1;
	}
	digest_sha256_hex(buf_str(out), out->len, text);
	return text_same(text, expected->sha256)
		       ? 0
		       : err_set(err, ERR_CORRUPT, "its SHA-256 does not match the metadata");
}

int pki_archive_load(struct store *store, const struct metadata *metadata,
		     const struct snapshot_keys *keys, struct pki_archive *out, struct err *err)
{
	const struct decoder_settings settings = { &keys->identities, &keys->passphrase,
						   ARCHIVE_MAX };
	scoped(buf) struct buf encrypted = BUF_INIT(ARCHIVE_MAX);
	scoped(buf) struct buf plain = BUF_SECRET(ARCHIVE_MAX);
	struct buf_sink to = buf_sink_to(&plain, ERR_CORRUPT);

	if (read_encrypted(store, &metadata->control_plane_files, &encrypted, err))
		return -1;
	struct decoder *decoder = decoder_new(&settings, &to.sink);
	const int failed =
		sink_write(decoder_sink(decoder), buf_str(&encrypted), encrypted.len, err) ||
		sink_end(decoder_sink(decoder), err);
	decoder_free(decoder);
	if (failed || pki_archive_parse(buf_str(&plain), plain.len, out, err))
		return -1;
	out->shown = arena_strdup(out->arena, metadata->control_plane_files.name);
	return 0;
}

static int check_complete(struct pki_archive *archive, const struct metadata *metadata,
			  struct err *err)
{
	if (pki_archive_check(archive, metadata, err))
		return -1;
	if (!archive->lacks)
		return 0;
	err_set(err, ERR_CONFIG, "new certificates cannot be made without %s", archive->lacks);
	return err_hint(err, "unpack one host's files (kubectl etcd-backup help save), add the key "
			     "from where it is kept, and give that directory as --pki DIR");
}

/* A copy belongs to whoever made it, and that number is somebody else on a node. */
static void give_to_root(struct pki_host *host)
{
	const struct tar_entry *encryption = pki_host_find(host, host->api.encryption_config);

	for (size_t i = 0; i < host->count; i++) {
		struct tar_entry *file = &host->files[i];
		const bool secret = file == encryption || strstr(file->data, "PRIVATE KEY") ||
				    strstr(file->data, "client-key-data");
		file->uid = file->gid = 0;
		file->mode &= secret ? 0600 : 0755;
	}
}

static int open_dir(const char *directory, const struct metadata *metadata, struct pki_archive *out,
		    struct err *err)
{
	struct pki_host *host = &out->hosts[out->count++];
	const char *left_out;

	out->arena = arena_new();
	out->shown = arena_strdup(out->arena, directory);
	pki_host_init(host, "control-plane");
	if (!pki_files_read_dir(directory, host, &left_out, err)) {
		host->name = host->has_etcd ? host->member.name : host->name;
		give_to_root(host);
		if (!check_complete(out, metadata, err)) {
			if (left_out)
				log_warning("%s lacks what a static pod needs: %s", directory,
					    left_out);
			return 0;
		}
	}
	if (err->code == ERR_UNSAFE)
		err_hint(err, "if they are the right files all the same, add --ignore-check pki");
	if (err->code == ERR_CORRUPT) { /* the snapshot is not */
		err->code = ERR_CONFIG;
		err_hint(err, "DIR is a copy of a control plane's /etc/kubernetes.  If files lay "
			      "elsewhere, DIR stands for /: DIR/etc/kubernetes, DIR/etc/other");
	}
	return err_in(err, "--pki %s", directory);
}

static int open_stored(struct store *store, const struct metadata *metadata,
		       const struct snapshot_keys *keys, struct pki_archive *out, struct err *err)
{
	if (!pki_archive_load(store, metadata, keys, out, err) &&
	    !check_complete(out, metadata, err))
		return 0;
	pki_archive_release(out);
	if (!err->hint[0] && (err->code == ERR_CORRUPT || err->code == ERR_UNSAFE))
		err_hint(err, "use another snapshot, or a copy of /etc/kubernetes: --pki DIR");
	return err_in(err, "the control plane's files, %s", metadata->control_plane_files.name);
}

/* `failed` says why the snapshot's own are of no use, and gets the first such reason. */
static int open_earlier(struct store *store, const struct snapshot *snapshot,
			const struct snapshot_keys *keys, struct pki_archive *out,
			struct err *failed)
{
	scoped(catalog) struct catalog catalog = { .arena = NULL };
	const struct catalog_entry *entry = NULL;
	struct err why = ERR_INIT;

	if (catalog_read(store, &catalog, &why)) {
		*failed = failed->code ? *failed : why;
		return -1;
	}
	while ((entry = stored_keys_find(&catalog, &snapshot->metadata, entry))) {
		if (text_same(entry->metadata.control_plane_files.name,
			      snapshot->metadata.control_plane_files.name))
			continue;
		if (!open_stored(store, &entry->metadata, keys, out, &why)) {
			out->earlier = arena_strdup(out->arena, entry->name);
			return 0;
		}
		*failed = failed->code ? *failed : why;
		if (why.code != ERR_CORRUPT && why.code != ERR_CONFIG)
			break;
		why = ERR_INIT;
	}
	return -1;
}

static int err_none(const struct snapshot *snapshot, struct err *err)
{
	err_set(err, ERR_CONFIG,
		"%s was saved without the control plane's files (its CAs, sa.key, the encryption "
		"configuration and the manifests), and no earlier snapshot has them for these keys",
		snapshot->shown);
	err_hint(err, "give a copy of a control plane's /etc/kubernetes: --pki DIR");
	return err_because(err, CAUSE_MISSING);
}

int pki_archive_open(const struct snapshot_settings *settings, const struct snapshot *snapshot,
		     const char *directory, struct pki_archive *out, struct err *err)
{
	const struct metadata *metadata = snapshot->has_metadata ? &snapshot->metadata : NULL;
	scoped(store) struct store *store = NULL;
	struct err failed = ERR_INIT;

	if (directory)
		return open_dir(directory, settings->ignores_pki ? NULL : metadata, out, err);
	if (!metadata)
		return err_none(snapshot, err);
	if (store_options_open(settings->store, snapshot->location, -1, &store, err))
		return -1;
	if (metadata->control_plane_files.name &&
	    !open_stored(store, metadata, settings->keys, out, &failed))
		return 0;
	/* If the store does not answer, older files are no way out. */
	if ((!failed.code || failed.code == ERR_CORRUPT || failed.code == ERR_CONFIG) &&
	    !open_earlier(store, snapshot, settings->keys, out, &failed)) {
		if (failed.code)
			log_warning("%s; those of %s are used", failed.text, out->earlier);
		return 0;
	}
	*err = failed;
	return failed.code ? -1 : err_none(snapshot, err);
}
