#include "etcd/cluster_check.h"

int cluster_check_status(const struct cluster_ids *want, size_t index,
			 const struct etcd_status *status, struct err *err)
{
	if (status->member_id != want->members[index] || status->cluster_id != want->cluster)
		return err_set(
			err, ERR_UNSAFE,
			"etcd is running as member %llx of cluster %llx, expected %llx of %llx",
			(unsigned long long)status->member_id,
			(unsigned long long)status->cluster_id,
			(unsigned long long)want->members[index],
			(unsigned long long)want->cluster);
	if (!status->leader)
		return err_set(err, ERR_ETCD, "no leader yet");
	return 0;
}

int cluster_check_members(const struct cluster_ids *want, const struct etcd_members *members,
			  struct err *err)
{
	if (members->count != want->count)
		return err_set(err, ERR_ETCD, "%zu members, expected %zu", members->count,
			       want->count);
	for (size_t i = 0; i < members->count; i++) {
		bool known = false;
		for (size_t k = 0; k < want->count; k++)
			known |= members->list[i].id == want->members[k];
		if (!known || members->list[i].learner)
			return err_set(err, ERR_ETCD, "member %llx is %s",
				       (unsigned long long)members->list[i].id,
				       known ? "a learner" : "not an expected member");
	}
	return 0;
}

int cluster_check_hash(struct etcd_client *client, uint64_t revision, uint64_t deadline,
		       struct etcd_hash *out, struct err *err)
{
	if (!etcd_hashkv(client, revision, deadline, out, err)) {
		out->revision = revision;
		return 0;
	}
	if (err->cause != CAUSE_COMPACTED)
		return -1;
	return etcd_hashkv(client, 0, deadline, out, err);
}
