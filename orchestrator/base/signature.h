/*
 * signature: signs bytes with the key of a TLS certificate, and checks such a signature (OpenSSL).
 * RSA (PKCS #1 v1.5) and ECDSA sign a SHA-256; Ed25519 signs the bytes themselves.
 *
 * A chain is a PEM text: the signer's certificate first, its CA last.  Dates are never checked,
 * because a signature must outlive its certificate.
 */
#pragma once

#include "base/certificate.h"
#include "base/mem.h"

enum { SIGNATURE_MAX = 4096, SIGNATURE_CHAIN_MAX = 64 * 1024 };

/* Who has signed.  This proves nothing until the caller has compared `ca` with a CA it trusts. */
struct signer {
	const char *name; /* the certificate's subject: "/CN=cp-1" */
	const char *ca;   /* SHA-256 of the CA's certificate (DER), hex */
};

/*
 * Adds the chain from by->cert to one of by->ca.  It has only certificates, even if a file also has
 * a key.  -1 (CONFIG): none of these CAs has issued the certificate.
 */
int signature_chain(const struct certificate *by, struct buf *out, struct err *err);

/*
 * Finds the certificate among `cas` that has issued the first one of `cert`, both in PEM, and
 * writes its fingerprint.  -1: none of them has.
 */
int signature_issuer(const char *cert, const char *cas, char out[SHA256_TEXT]);

/* Adds the signature of `data`.  -1 (CONFIG): by->key cannot sign, or is not that of by->cert. */
int signature_make(const struct certificate *by, const struct buf *data, struct buf *out,
		   struct err *err);

/*
 * Checks a signature and its chain, both untrusted.  The strings of *out live in the arena.
 * -1: the chain is broken, or its first certificate's key has not signed this data.
 */
int signature_check(const char *chain, const struct buf *data, const struct buf *signature,
		    struct arena *arena, struct signer *out);

/*
 * Finds the certificate of a bundle to which a private key belongs, both in PEM, and writes its
 * fingerprint.  The key must sign: its public half alone is no secret.  -1: it belongs to none.
 */
int signature_key_owner(const char *bundle, const char *key, char out[SHA256_TEXT]);
