#include "run/run.h"

#include <pwd.h>
#include <stdio.h>
#include <unistd.h>

/* The checks of a drill come first, and are those of the real members. */
static int place_drill(struct cluster *cluster, const struct play_ctx *ctx, struct err *err)
{
	return ctx->drill && !ctx->drill->local ? drill_cluster(cluster, ctx->drill, err) : 0;
}

#define REPLACES                                                                                \
	.spares_cluster = true, .done = "replaced", .done_text = "The node is a member again.", \
	.unready = "The node does not work yet: kubectl etcd-backup status shows why."

static const struct run_type types[] = {
	{ "restore", .done = "restored" },
	{ "rollback", .steps_of = "restore", .done = "rolled back" },
	{ "repair-database", .steps_of = "restore", .done = "restored the salvaged data on" },
	{ "rebuild", .on_blank_hosts = true, .done = "rebuilt",
	  .undone = "the hosts are blank again",
	  .next = "Save a new snapshot now: the saved files name the old hosts." },
	{ "repair-quorum", .done = "brought the quorum back from",
	  .undone = "the member has its old data.  If this repair fails again, restore --at last "
		    "checks every page, and can start from a snapshot" },
	{ "repair-node", REPLACES, .undone = "the node is not replaced" },
	{ "repair-blank", REPLACES, .on_blank_hosts = true, .undone = "the host is blank again" },
	{ "repair-files", .spares_cluster = true, .done = "put back the files of" },
	{ "repair-address", .spares_cluster = true,
	  .done = "put the new addresses into the files of",
	  .unready = "kubectl etcd-backup status shows what else is wrong." },
	{ "repair-certs", .spares_cluster = true, .done = "renewed the certificates of",
	  .next = "If your own kubeconfig is a copy of admin.conf, it has the old certificate: "
		  "copy /etc/kubernetes/admin.conf from one of these nodes again." },
	{ "clean", .spares_cluster = true, .never_undone = true, .done = "cleaned",
	  .done_text = "The data kept by the run was removed." },
	{ "drill", .spares_cluster = true, .always_undone = true, .place_members = place_drill },
	{ "browse", .spares_cluster = true, .always_undone = true, .place_members = place_drill },
};

const struct run_type *run_type_find(const char *playbook)
{
	for (size_t i = 1; i < LENGTH(types); i++)
		if (text_same(types[i].playbook, playbook))
			return &types[i];
	return &types[0];
}

void run_holder_new(struct play_ctx *ctx)
{
	uint8_t random[16];

	random_bytes(random, sizeof(random));
	digest_hex(random, sizeof(random), ctx->holder);
}

void run_token_new(struct play_ctx *ctx)
{
	uint8_t random[16];
	char hex[33];

	random_bytes(random, sizeof(random));
	digest_hex(random, sizeof(random), hex);
	snprintf(ctx->token, sizeof(ctx->token), "etcd-backup-%s", hex);
}

void run_name_new(struct play_ctx *ctx)
{
	const char *when = TIME_TEXT(now_unix());

	run_token_new(ctx);
	run_holder_new(ctx);

	/* 2026-11-21T10:41:07Z -> 20261121t104107-7f3a */
	snprintf(ctx->run, sizeof(ctx->run), "%.4s%.2s%.2st%.2s%.2s%.2s-%.4s", when, when + 5,
		 when + 8, when + 11, when + 14, when + 17, ctx->token + strlen(ctx->token) - 4);
}

void run_name_new_in(struct play_ctx *ctx, const char *whole)
{
	run_name_new(ctx);
	if (whole)
		snprintf(ctx->run, sizeof(ctx->run), "%s-%.4s", whole,
			 ctx->token + strlen(ctx->token) - 4);
}

const char *run_operator(struct arena *arena)
{
	struct passwd entry, *found = NULL;
	char room[4096], host[256] = "?";

	gethostname(host, sizeof(host) - 1);
	if (getpwuid_r(getuid(), &entry, room, sizeof(room), &found) || !found)
		return arena_printf(arena, "uid %u at %s", (unsigned)getuid(), host);
	return arena_printf(arena, "%s at %s", found->pw_name, host);
}
