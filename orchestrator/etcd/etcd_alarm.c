/* Field numbers are those of rpc.proto (AlarmRequest, AlarmMember). */
#include "etcd/etcd_alarm.h"

#include "etcd/grpc.h"
#include "etcd/proto.h"

#include <stdio.h>

enum { ACTION_DEACTIVATE = 2, KINDS = 3 };

#define ALARM "/etcdserverpb.Maintenance/Alarm"

unsigned etcd_alarm_kind(uint64_t kind)
{
	return kind < KINDS ? 1u << kind : (unsigned)ETCD_ALARM_OTHER;
}

bool etcd_alarm_read(const void *data, size_t len, struct etcd_alarm *out)
{
	struct proto_field f[3];
	const bool parsed = proto_read(data, len, f, 3);

	*out = (struct etcd_alarm){ .member = f[1].value, .kind = f[2].value };
	return parsed;
}

void etcd_alarm_add_name(const struct etcd_alarm *alarm, char *message, size_t size)
{
	static const char *const names[KINDS] = { "NONE", "NOSPACE", "CORRUPT" };
	size_t len = strlen(message);

	snprintf(message + len, size - len, "%s%s on %llx", len ? "; " : "",
		 alarm->kind < KINDS ? names[alarm->kind] : "unknown",
		 (unsigned long long)alarm->member);
}

int etcd_alarm_decode(const void *data, size_t len, struct etcd_alarm_list *out, struct err *err)
{
	struct etcd_alarm_list found = { .count = 0 };
	struct proto_field f;
	struct proto p = proto_of(data, len);
	bool bad = false;

	while (proto_next(&p, &f)) {
		if (f.number != 2 || f.type != 2)
			continue;
		if (found.count == ETCD_ALARMS_MAX)
			return err_set(err, ERR_ETCD, "Alarm: more than %d alarms",
				       ETCD_ALARMS_MAX);
		struct etcd_alarm *alarm = &found.list[found.count++];
		bad |= !etcd_alarm_read(f.data, f.len, alarm);
		found.kinds |= etcd_alarm_kind(alarm->kind);
	}
	if (bad || p.bad)
		return grpc_malformed("Alarm", err);
	*out = found;
	return 0;
}

int etcd_alarm_list(struct etcd_client *client, uint64_t deadline, struct etcd_alarm_list *out,
		    struct err *err)
{
	struct buf nothing = BUF_INIT(1);
	scoped(buf) struct buf answer = BUF_INIT(64 * 1024);

	return grpc_unary(client, ALARM, &nothing, false, deadline, &answer, err)
		       ? -1
		       : etcd_alarm_decode(buf_str(&answer), answer.len, out, err);
}

int etcd_alarm_disarm(struct etcd_client *client, const struct etcd_alarm *alarm, uint64_t deadline,
		      struct err *err)
{
	scoped(buf) struct buf message = BUF_INIT(64);
	scoped(buf) struct buf answer = BUF_INIT(64 * 1024);

	proto_add_varint(&message, 1, ACTION_DEACTIVATE);
	proto_add_varint(&message, 2, alarm->member);
	proto_add_varint(&message, 3, alarm->kind);
	return grpc_unary(client, ALARM, &message, true, deadline, &answer, err);
}
