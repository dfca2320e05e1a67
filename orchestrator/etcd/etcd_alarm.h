/* etcd_alarm: lists and disarms the alarms of an etcd cluster (Maintenance/Alarm). */
#pragma once

#include "etcd/etcd_api.h"

/* 1 << the number of the kind in rpc.proto (AlarmType). */
enum {
	ETCD_ALARM_NOSPACE = 1 << 1,
	ETCD_ALARM_CORRUPT = 1 << 2,
	ETCD_ALARM_OTHER = 1 << 3, /* a kind that we do not know */
	ETCD_ALARMS_MAX = 64,
};

struct etcd_alarm {
	uint64_t member, kind; /* etcd's numbers */
};

struct etcd_alarm_list {
	struct etcd_alarm list[ETCD_ALARMS_MAX];
	size_t count;
	unsigned kinds; /* ETCD_ALARM_ flags of all of them */
};

unsigned etcd_alarm_kind(uint64_t kind); /* etcd's number as an ETCD_ALARM_ flag */

/* Lists the alarms.  Needs quorum. */
int etcd_alarm_list(struct etcd_client *client, uint64_t deadline, struct etcd_alarm_list *out,
		    struct err *err);

/* Decodes that answer.  -1 (ETCD): it does not parse, or has more than ETCD_ALARMS_MAX. */
int etcd_alarm_decode(const void *data, size_t len, struct etcd_alarm_list *out, struct err *err);

/* Disarms one alarm.  Needs quorum.  0 also when there was no such alarm. */
int etcd_alarm_disarm(struct etcd_client *client, const struct etcd_alarm *alarm, uint64_t deadline,
		      struct err *err);

/* Reads an AlarmMember, as etcd sends and stores it.  False: it is malformed. */
bool etcd_alarm_read(const void *data, size_t len, struct etcd_alarm *out);

/* Appends "NOSPACE on 1a2b" to a list of alarms, as far as it fits. */
void etcd_alarm_add_name(const struct etcd_alarm *alarm, char *message, size_t size);
