/* etcd_metrics: values that a member exposes only at /metrics of its client URL. */
#pragma once

#include "etcd/etcd_api.h"

struct etcd_metrics {
	/* 99th percentile of WAL fsyncs and database commits since etcd started; 0: unknown */
	uint64_t fsync_ms, commit_ms;
	/* Unix time; 0: unknown, or not compacted since etcd started */
	uint64_t started_at, compacted_at;
	uint64_t snapshots; /* snapshot streams in progress */
};

/* Fetches and parses /metrics.  -1: as the calls of etcd_api.h. */
int etcd_metrics(struct etcd_client *client, uint64_t deadline, struct etcd_metrics *out,
		 struct err *err);

/* Parses Prometheus' text format, modifying `text`.  Missing metrics are 0. */
void etcd_metrics_read(char *text, struct etcd_metrics *out);
