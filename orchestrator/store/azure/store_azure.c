/*
 * store_azure: the driver of azure://container/prefix (store.h).  Azure Blob is a dialect of the S3
 * driver, which has the retries, the downloads that resume, and the threads of an upload.  A bucket
 * is a container here, an object a block blob, and a part a block.
 */
#include "base/log.h"
#include "base/tree.h"
#include "store/azure/azure_sas.h"
#include "store/s3/sigv4.h"
#include "store/s3/store_s3_put.h"

#include <stdlib.h>

enum { WARN_BEFORE_EXPIRY_S = 14 * 24 * 3600, BLOCK_LIST_MAX = 1024 * 1024 };

/* --- requests */

static int add_signature(const struct s3 *s3, const struct s3_call *call,
			 struct s3_message *message, struct err *err)
{
	const struct azure_sas *sas = s3->credentials;

	(void)err;
	s3_message_add(message, "x-ms-version: 2020-12-06");
	message->url = arena_printf(message->arena, "%s%s%s", message->url, call->query ? "&" : "?",
				    sas->token);
	return 0;
}

static void hint_forbidden(const struct azure_sas *sas, const char *code, struct err *err)
{
	if (sas->until && sas->until <= now_unix())
		err_hint(err, "the SAS expired at %s: put a new one into " AZURE_SAS_VARIABLE,
			 TIME_TEXT(sas->until));
	else if (text_same(code, "AuthorizationPermissionMismatch"))
		err_hint(err,
			 "the SAS in " AZURE_SAS_VARIABLE
			 " has the permissions \"%.20s\"; reading needs rl, "
			 "saving also cw, and pruning also d",
			 sas->permissions);
	else
		err_hint(err,
			 "check that the SAS in " AZURE_SAS_VARIABLE
			 " is complete, already valid and not "
			 "revoked, and that %s takes requests from this network",
			 sas->base);
}

/* Only the message's first line says what is wrong.  A proxy might quote our query in it. */
static void explain_refusal(const struct s3 *s3, const char *where, const struct s3_answer *answer,
			    struct err *err)
{
	const char *code = answer->refusal.code, *message = answer->refusal.message;
	const int len = (int)strcspn(message, "\n?&=");

	err_set(err, ERR_STORE, "%s: %ld %s%s%.*s", where, answer->http.status,
		*code ? code : "refused", len ? ": " : "", len, message);
	if (answer->http.status == 403)
		hint_forbidden(s3->credentials, code, err);
	else if (text_same(code, s3->dialect->no_bucket))
		err_hint(err, "there is no container \"%s\" at %s; create it first", s3->bucket,
			 s3->base);
}

static const struct s3_dialect requests = {
	.scheme = "azure",
	.after_bucket = "",
	.put_id_header = "x-ms-meta-etcd_backup_put", /* Azure allows no hyphen in that name */
	.no_bucket = "ContainerNotFound",
	.no_key = "BlobNotFound",
	.key_exists = "BlobAlreadyExists",
	.authorize = add_signature,
	.explain = explain_refusal,
};

static int check_container(const char *name, struct err *err)
{
	const size_t len = strlen(name);

	if (len >= 3 && len <= 63 && strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789-") == len)
		return 0;
	err_set(err, ERR_USAGE, "\"%.80s\" is not a valid name of a container", name);
	return err_hint(err, "the store is azure://CONTAINER/PREFIX; the storage account is named "
			     "in " AZURE_SAS_VARIABLE);
}

static int open_container(const char *name, const struct store_settings *settings, struct s3 *out,
			  struct err *err)
{
	const char *url = getenv(AZURE_SAS_VARIABLE);

	if (check_container(name, err))
		return -1;
	if (settings->version_at)
		return err_set(err, ERR_USAGE, "--s3-version-at does not work with Azure Blob");
	if (!url || !*url) {
		err_set(err, ERR_CONFIG, "no Azure credentials found");
		return err_hint(err,
				"set " AZURE_SAS_VARIABLE " to a SAS URL of the container \"%s\"",
				name);
	}
	const struct aws_env env = { .arena = arena_new() };
	struct azure_sas *sas = arena_alloc(env.arena, sizeof(*sas));
	if (azure_sas_parse(env.arena, url, name, sas, err)) {
		arena_wipe(env.arena);
		return -1;
	}
	s3_init(out, &requests, name, &env, settings);
	out->credentials = sas;
	out->base = sas->base;
	out->path = sas->path;
	const uint64_t now = now_unix();
	if (now < sas->until && sas->until < now + WARN_BEFORE_EXPIRY_S)
		log_warning_once("the SAS in " AZURE_SAS_VARIABLE
				 " expires at %s; backups that use it will stop then",
				 TIME_TEXT(sas->until));
	return 0;
}

/* --- list */

static int write_page_query(const char *prefix, const char *token, struct buf *out)
{
	if (buf_adds(out, "restype=container&comp=list&delimiter=%2F&maxresults=1000") ||
	    (token && (buf_adds(out, "&marker=") || sigv4_encode(out, token, false))) ||
	    buf_adds(out, "&prefix="))
		return -1;
	return sigv4_encode(out, prefix, false);
}

/* --- a blob of several blocks */

/*
 * The put's random id and the block's number.  All writers of a name share its uncommitted blocks,
 * so with the numbers alone a blob could be mixed of two uploads.  The ids must be Base64, and of
 * one length, which these 40 digits are.
 */
#define BLOCK_ID "%s%08u"

static int send_block(struct s3_part *part)
{
	const struct s3_put *put = part->put;
	scoped(mem) char *query = mem_printf("comp=block&blockid=" BLOCK_ID, put->id, part->number);
	const struct s3_call call = { .method = "PUT",
				      .key = put->key,
				      .query = query,
				      .body = part->data,
				      .body_len = part->len };
	scoped(s3_answer) struct s3_answer answer;

	return s3_do(&put->s3, &call, &answer, &part->err)
		       ? err_in(&part->err, "block %u", part->number)
		       : 0;
}

/* Until this, nothing can be listed or read.  No request removes uncommitted blocks safely. */
static int commit_blocks(struct s3_put *put, struct err *err)
{
	scoped(buf) struct buf body = BUF_INIT(BLOCK_LIST_MAX);
	int failed = buf_adds(&body, "<?xml version=\"1.0\" encoding=\"utf-8\"?><BlockList>");

	for (unsigned number = 1; number <= put->parts && !failed; number++)
		failed = buf_addf(&body, "<Latest>" BLOCK_ID "</Latest>", put->id, number);
	if (failed || buf_adds(&body, "</BlockList>"))
		return err_set(err, ERR_BUG, "the list of blocks is too long");
	return store_s3_put_commit(put, "comp=blocklist", body.data, body.len, !put->replaces, err);
}

/* --- the driver */

static const struct store_s3_dialect blobs = {
	.open = open_container,
	.write_page_query = write_page_query,
	.read_page = s3_xml_blobs,
	.no_page_hint = "check that " AZURE_SAS_VARIABLE
			" is an address of the Blob service, and that no proxy answers instead",
	.whole_header = "x-ms-blob-type: BlockBlob",
	.send_part = send_block,
	.complete_upload = commit_blocks,
};

static void *store_azure_open(const char *url, const struct store_settings *settings,
			      struct err *err)
{
	return store_s3_new(url + strlen("azure://"), &blobs, settings, err);
}

static void store_azure_add_variables(const void *impl, struct arena *arena, struct tree *map)
{
	const struct azure_sas *sas = ((const struct store_s3 *)impl)->s3.credentials;

	tree_set_string(arena, map, AZURE_SAS_VARIABLE,
			arena_printf(arena, "%s%s?%s", sas->base, sas->path, sas->token));
}

const struct store_driver store_azure_driver = {
	.scheme = "azure",
	.open = store_azure_open,
	.close = store_s3_close,
	.put_begin = store_s3_put_begin,
	.put_write = store_s3_put_write,
	.put_end = store_s3_put_end,
	.put_stop = store_s3_put_stop,
	.put_free = store_s3_put_free,
	.get = store_s3_get,
	.get_aside = store_s3_get_aside,
	.list = store_s3_list,
	.stat = store_s3_stat,
	.remove = store_s3_remove,
	.credential_names = (const char *const[]){ AZURE_SAS_VARIABLE, NULL },
	.add_variables = store_azure_add_variables,
};
