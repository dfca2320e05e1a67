#include "snapshot/metadata_signature.h"

#include "base/base64.h"
#include "base/json.h"
#include "snapshot/metadata.h"

/*
 * The same key signs TLS handshakes.  In TLS 1.2 the peer chooses the first 32 bytes of what is
 * signed, so this is longer than that.  Stored signatures cover these very bytes: never change
 * them.
 */
static const char context[] =
	"kubectl-etcd-backup: the signature of a snapshot's recipe, version 1\n";

/* Works on the tree, so that keys which we do not know are signed too. */
static int write_signed_bytes(const struct tree *metadata, struct buf *out, struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	struct tree *rest = tree_map(arena);

	for (const struct tree *at = metadata->first; at; at = at->next)
		if (!text_same(at->key, "signature"))
			tree_set_shared(arena, rest, at->key, at);
	buf_adds(out, context);
	return json_write(rest, true, out, err);
}

int metadata_signature_add(struct arena *arena, struct tree *metadata, const struct certificate *by,
			   struct err *err)
{
	scoped(buf) struct buf chain = BUF_INIT(SIGNATURE_CHAIN_MAX),
			       bytes = BUF_INIT(METADATA_MAX), signature = BUF_INIT(SIGNATURE_MAX),
			       text = BUF_INIT(2 * SIGNATURE_MAX);

	if (signature_chain(by, &chain, err))
		return -1;
	tree_set_string(arena, metadata, "certificates", buf_str(&chain));
	if (write_signed_bytes(metadata, &bytes, err) ||
	    signature_make(by, &bytes, &signature, err))
		return -1;
	base64_encode(signature.data, signature.len, true, &text);
	tree_set_string(arena, metadata, "signature", buf_str(&text));
	return 0;
}

int metadata_signature_check(struct arena *arena, const struct tree *metadata, struct signer *out)
{
	scoped(buf) struct buf bytes = BUF_INIT(METADATA_MAX), signature = BUF_INIT(SIGNATURE_MAX);
	const struct tree *text = tree_get(metadata, "signature"),
			  *chain = tree_get(metadata, "certificates");

	if (!text)
		return 0;
	if (!tree_text(text) || !tree_text(chain) || chain->len > SIGNATURE_CHAIN_MAX ||
	    base64_decode(text->text, text->len, &signature) ||
	    write_signed_bytes(metadata, &bytes, NO_ERR))
		return -1;
	return signature_check(chain->text, &bytes, &signature, arena, out);
}
