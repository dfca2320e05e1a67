/*
 * A volume with the reclaim policy Delete is erased seconds after its PVC is gone, and that cannot
 * be undone.  With the policy Retain nothing is erased, however long the user takes to read the
 * plan.
 */
#include "plugin/undelete/undelete.h"

#include "service/probe.h"

enum { BOUND_MS = 30 * 1000, POLL_MS = 250 };

#define POLICY "\"spec\":{\"persistentVolumeReclaimPolicy\":\"%s\"}"

const char *first_aid_command(struct arena *arena, const struct item *pvc, const char *policy)
{
	return arena_printf(arena, "kubectl patch pv %s -p '{" POLICY "}'", item_volume_name(pvc),
			    policy);
}

/* `body` NULL: only reads the volume. */
static const struct tree *patch_volume(struct undelete *u, const struct item *pvc, const char *body,
				       struct err *err)
{
	const struct kube_request patch = { "PATCH", "application/merge-patch+json", .body = body };

	return kube_send(
		u->api, u->arena,
		arena_printf(u->arena, "/api/v1/persistentvolumes/%s", item_volume_name(pvc)),
		body ? &patch : NULL, deadline_in(UNDELETE_ASK_MS), err);
}

void first_aid_give(struct undelete *u)
{
	for (size_t i = 0; i < u->items.count; i++) {
		struct item *pvc = u->items.list[i];
		struct err why = ERR_INIT;
		if (!pvc->data_at_risk)
			continue;
		if (!patch_volume(u, pvc, arena_printf(u->arena, "{" POLICY "}", "Retain"), &why)) {
			print_warning("volume %s is not protected: %s", item_volume_name(pvc),
				      why.text);
			continue;
		}
		pvc->protected = true;
		print_notice("First aid: volume %s of %s has the reclaim policy Retain for now, so "
			     "that its data is not erased.",
			     item_volume_name(pvc), object_id_place(u->arena, &pvc->id));
	}
}

/* The resourceVersion makes sure that the volume has not been released meanwhile. */
static int restore_policy(struct undelete *u, const struct item *pvc, uint64_t deadline,
			  struct err *err)
{
	for (;;) {
		const struct tree *volume = patch_volume(u, pvc, NULL, err);
		if (!volume)
			return -1;
		const char *version = stored_object_meta(volume, "resourceVersion");
		if (!version ||
		    !text_same(tree_text(tree_at(volume, "status", "phase", NULL)), "Bound"))
			err_set(err, ERR_KUBE, "it is not bound to its PVC");
		else if (patch_volume(
				 u, pvc,
				 arena_printf(u->arena,
					      "{\"metadata\":{\"resourceVersion\":\"%s\"}," POLICY
					      "}",
					      version, "Delete"),
				 err))
			return 0;
		if (now_ms() >= deadline || err_is_final(err) || probe_pause(u->node, POLL_MS, err))
			return -1;
	}
}

void first_aid_end(struct undelete *u, enum first_aid_end how)
{
	const uint64_t deadline =
		deadline_sooner(u->deadline, how == FIRST_AID_DONE ? BOUND_MS : 0);

	for (size_t i = 0; i < u->items.count; i++) {
		struct item *pvc = u->items.list[i];
		struct err why = ERR_INIT;
		if (!pvc->protected)
			continue;
		if (how == FIRST_AID_FAILED ||
		    (how == FIRST_AID_DONE &&
		     (pvc->error || !(pvc->put_at || pvc->verdict == VERDICT_THERE))))
			err_set(&why, ERR_KUBE, "its PVC may not be back");
		else if (!restore_policy(u, pvc, deadline, &why)) {
			print_notice("Volume %s has the reclaim policy Delete again.",
				     item_volume_name(pvc));
			continue;
		}
		if (why.cause == CAUSE_MISSING)
			pvc->error = "its volume was erased before the first aid took effect";
		else
			print_warning("volume %s keeps the reclaim policy Retain: %s.  Only when "
				      "its PVC is back, and neither it nor its namespace is "
				      "Terminating, set the old policy: %s",
				      item_volume_name(pvc), why.text,
				      first_aid_command(u->arena, pvc, "Delete"));
	}
}
