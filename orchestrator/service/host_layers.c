#include "service/host_layers.h"

#include "node/scripts.h"
#include "service/disks.h"
#include "service/service.h"

#include <stdlib.h>

/* kubeadm dates its certificates back by five minutes, so a smaller offset does them no harm. */
enum { CLOCK_OFFSET_MAX = 5 * 60, QUOTATION_MAX = 500 };

/* One line of the script's output. */
struct line {
	struct arena *arena;
	const char *subject, *state, *quotation;
};

#define TEXT(l, ...) arena_printf((l)->arena, __VA_ARGS__)

static struct fault judge_disk(const struct line *l)
{
	return (struct fault){
		TEXT(l, "the file system of %s is %s", l->subject, l->state), l->quotation,
		text_same(l->state, "full")
			? TEXT(l,
			       "make room, but delete none of etcd's files other than "
			       "member/snap/db.tmp.*.  On that node: "
			       "journalctl --vacuum-size=100M; df -h %s; df -i %s",
			       l->subject, l->subject)
			: TEXT(l,
			       "check the disk with dmesg.  If it is sound, on that node: mount -o "
			       "remount,rw $(stat -c %%m %s)",
			       l->subject)
	};
}

static struct fault judge_clock(const struct line *l, int64_t ahead)
{
	if (llabs(ahead) <= CLOCK_OFFSET_MAX)
		return (struct fault){ .problem = NULL };
	return (struct fault){ TEXT(l, "the clock is %s %s the local machine's",
				    TIME_AGO((uint64_t)llabs(ahead), 0),
				    ahead > 0 ? "ahead of" : "behind"),
			       NULL,
			       "certificates depend on the time.  On the machine whose clock is "
			       "wrong: timedatectl set-ntp true" };
}

static struct fault judge_name(const struct line *l)
{
	if (text_same(l->subject, l->state))
		return (struct fault){ .problem = NULL };
	return (struct fault){
		TEXT(l, "the host name is %s, but kubelet's certificate is for %s", l->subject,
		     l->state),
		l->quotation,
		TEXT(l, "on that node: hostnamectl set-hostname %s && systemctl restart kubelet",
		     l->state)
	};
}

static struct fault judge_unit(const struct line *l)
{
	if (text_same(l->state, "active"))
		return (struct fault){ .problem = NULL };
	if (text_same(l->state, "inactive"))
		return (struct fault){ TEXT(l, "%s is stopped", l->subject), l->quotation,
				       TEXT(l, "on that node: systemctl start %s", l->subject) };
	return (struct fault){ TEXT(l, "%s has not come up", l->subject), l->quotation,
			       l->quotation && strstr(l->quotation, "swap on")
				       ? "take the swap out of /etc/fstab.  Then, on that node: "
					 "swapoff -a && systemctl restart kubelet"
				       : TEXT(l,
					      "fix what journalctl -u %s names.  Then, on that "
					      "node: systemctl restart %s",
					      l->subject, l->subject) };
}

/* A container that has started and ended says why in its own log, which is not read here. */
static struct fault judge_pod(const struct line *l)
{
	const char *said = l->quotation ? l->quotation : "";

	if (strstr(said, "ErrImage") || strstr(said, "ImagePullBackOff") ||
	    strstr(said, "InvalidImageName"))
		return (struct fault){
			TEXT(l, "the image of %s is missing", l->subject), said,
			TEXT(l,
			     "correct its name, or the access to its registry.  On that node: "
			     "crictl pull $(sed -n 's/.* image: //p' " MANIFESTS "/%s.yaml)",
			     l->subject)
		};
	if (strstr(said, "ContainerError") || strstr(said, "CreatePodSandbox"))
		return (struct fault){
			TEXT(l, "the runtime cannot start the container of %s", l->subject), said,
			"fix what the evidence names.  Then, on that node: systemctl restart "
			"kubelet"
		};
	return (struct fault){ .problem = NULL };
}

static void take_line(const char *topic, const struct line *l, uint64_t now,
		      struct host_layers *out)
{
	static const struct {
		const char *topic;
		enum host_layer layer;
		struct fault (*judge)(const struct line *);
	} topics[] = {
		{ "disk", LAYER_DISK, judge_disk },       { "name", LAYER_NAME, judge_name },
		{ "runtime", LAYER_RUNTIME, judge_unit }, { "kubelet", LAYER_KUBELET, judge_unit },
		{ "pod", LAYER_CONTAINER, judge_pod },
	};
	uint64_t time;

	for (size_t i = 0; i < LENGTH(topics); i++)
		if (text_same(topic, topics[i].topic) && !out->faults[topics[i].layer].problem)
			out->faults[topics[i].layer] = topics[i].judge(l);
	if (text_same(topic, "clock") && !parse_uint(l->subject, INT64_MAX, &time)) {
		out->clock_ahead = (int64_t)time - (int64_t)now;
		out->faults[LAYER_CLOCK] = judge_clock(l, out->clock_ahead);
	}
	out->knows_kubelet |= text_same(topic, "kubelet");
	for (size_t i = 0; i < CONTROLLERS; i++) {
		if (!text_same(l->subject, api_pods[i + 1]))
			continue;
		out->controllers[i].has_manifest = true;
		out->controllers[i].runs |= text_same(l->state, "runs");
		out->controllers[i].has_lease |= text_same(topic, "lease");
	}
}

void host_layers_parse(const char *text, uint64_t now, struct arena *arena, struct host_layers *out)
{
	*out = (struct host_layers){ .knows_kubelet = false };
	for (char *rest = arena_strdup(arena, text), *words; (words = strsep(&rest, "\n"));) {
		const char *topic = strsep(&words, " ");
		struct line l = { arena, .subject = strsep(&words, " ") };
		l.state = strsep(&words, " ");
		l.quotation = words && *words ? TEXT(&l, "%.*s", QUOTATION_MAX, words) : NULL;
		if (l.state)
			take_line(topic, &l, now, out);
	}
}

int host_layers_read(struct node *node, const struct member *member, struct arena *arena,
		     uint64_t deadline, struct host_layers *out, struct err *err)
{
	scoped(buf) struct buf text = BUF_INIT(NODE_OUTPUT_MAX);
	const char *data_dir = member && member->data_dir ? member->data_dir : "";
	const uint64_t now = now_unix();

	if (node_run(node, argv(SH(host_layers), node->name, data_dir), deadline, &text, err))
		return -1;
	host_layers_parse(buf_str(&text), now, arena, out);
	return disks_find_hidden(node, member, arena, deadline, &out->faults[LAYER_MOUNT], err);
}
