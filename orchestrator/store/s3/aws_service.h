/*
 * aws_service: temporary access keys from the services that AWS offers to a pod, a container or an
 * EC2 instance.  The variables are those of the AWS SDKs (AWS SDKs and Tools Reference Guide:
 * "Assume role credential provider", "Container credential provider", "IMDS credential provider").
 */
#pragma once

#include "base/err.h"
#include "base/mem.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct aws_keys {
	const char *id, *secret;
	const char *token; /* NULL: none */
	uint64_t until;    /* expiry, seconds since 1970; 0: unknown */
};

/* How to reach a service; strings are borrowed for the call. */
struct aws_client {
	const char *region;
	const char *ca; /* PEM; NULL: the system's */
	int cancel_fd;
	struct arena *arena; /* holds the keys: wipe it */
};

/* An environment variable; NULL when it is empty or not set. */
const char *aws_variable(const char *name);

/* Whether AWS_ENDPOINT_URL, its relatives and endpoint_url in the profile must be ignored. */
bool aws_ignores_endpoints(void);

/* The domain of AWS in a region: "amazonaws.com" or "amazonaws.com.cn". */
const char *aws_domain(const char *region);

/* Whether the environment names that service. */
bool aws_has_web_identity(void);
bool aws_has_container(void);

/*
 * Keys from STS (AssumeRoleWithWebIdentity), with the token file and role that the environment
 * names.  -1: CONFIG, TIMEOUT, CANCELLED.  No error text contains a secret.
 */
int aws_keys_from_web_identity(const struct aws_client *client, struct aws_keys *out,
			       struct err *err);

/* Keys from the container's own endpoint (EKS pod identity, ECS).  -1: as above. */
int aws_keys_from_container(const struct aws_client *client, struct aws_keys *out, struct err *err);

/*
 * Keys of the instance's role, from the metadata service, version 2, which has one second to
 * answer.  -1: as above; *absent: there is no such service here, or no role.
 */
int aws_keys_from_instance(const struct aws_client *client, struct aws_keys *out, bool *absent,
			   struct err *err);

/*
 * Reads the JSON that these services and a credential_process print: AccessKeyId, SecretAccessKey,
 * Token or SessionToken, Expiration.  `versioned`: it must also have "Version": 1, as a
 * credential_process prints.  False: it has no keys.
 */
bool aws_keys_parse(struct arena *arena, const char *text, size_t len, bool versioned,
		    struct aws_keys *out);
