#include "etcd/etcd_metrics.h"

#include "etcd/grpc.h"

#include <stdlib.h>

enum { METRICS_MAX = 8 * 1024 * 1024, BUCKETS_MAX = 64 };

static const double QUANTILE = 0.99;

struct histogram {
	double limits[BUCKETS_MAX], counts[BUCKETS_MAX]; /* the counts are cumulative */
	size_t count;
};

struct reading {
	struct histogram fsync, commit;
	double started_at, compacted_at, streams_begun, streams_ended;
};

static void add_bucket(struct histogram *h, const char *labels, double count)
{
	const char *limit = strstr(labels, "le=\"");

	if (!limit || h->count == BUCKETS_MAX)
		return;
	h->limits[h->count] = strtod(limit + 4, NULL); /* reads "+Inf", too */
	h->counts[h->count++] = count;
}

/* Interpolates linearly within the bucket, like Prometheus' histogram_quantile. */
static uint64_t quantile_ms(const struct histogram *h)
{
	double wanted = h->count ? QUANTILE * h->counts[h->count - 1] : 0;
	size_t i = 0;

	if (wanted <= 0)
		return 0;
	while (h->counts[i] < wanted)
		i++;
	double seconds = i ? h->limits[i - 1] : 0, before = i ? h->counts[i - 1] : 0;
	if (i < h->count - 1) /* not the +Inf bucket */
		seconds += (h->limits[i] - seconds) * (wanted - before) / (h->counts[i] - before);
	return (uint64_t)(seconds * 1000 + 0.999);
}

/* NAME{LABELS} VALUE, or NAME VALUE */
static void read_line(char *line, struct reading *r)
{
	char *labels = strchr(line, '{'), *space = strrchr(line, ' ');

	if (line[0] == '#' || !space)
		return;
	const double value = strtod(space + 1, NULL);
	*(labels ? labels++ : space) = '\0';
	if (strcmp(line, "process_start_time_seconds") == 0)
		r->started_at = value;
	if (strcmp(line, "etcd_debugging_mvcc_db_compaction_last") == 0)
		r->compacted_at = value;
	if (!labels)
		return;
	if (strcmp(line, "etcd_disk_wal_fsync_duration_seconds_bucket") == 0)
		add_bucket(&r->fsync, labels, value);
	if (strcmp(line, "etcd_disk_backend_commit_duration_seconds_bucket") == 0)
		add_bucket(&r->commit, labels, value);
	if (!strstr(labels, "grpc_method=\"Snapshot\""))
		return;
	if (strcmp(line, "grpc_server_started_total") == 0)
		r->streams_begun += value;
	if (strcmp(line, "grpc_server_handled_total") == 0) /* one line per status code */
		r->streams_ended += value;
}

void etcd_metrics_read(char *text, struct etcd_metrics *out)
{
	struct reading r = { .started_at = 0 };
	char *rest = NULL;

	for (char *line = strtok_r(text, "\n", &rest); line; line = strtok_r(NULL, "\n", &rest))
		read_line(line, &r);
	*out = (struct etcd_metrics){
		.fsync_ms = quantile_ms(&r.fsync),
		.commit_ms = quantile_ms(&r.commit),
		.started_at = (uint64_t)r.started_at,
		.compacted_at = (uint64_t)r.compacted_at,
		.snapshots = r.streams_begun > r.streams_ended
				     ? (uint64_t)(r.streams_begun - r.streams_ended)
				     : 0,
	};
}

int etcd_metrics(struct etcd_client *client, uint64_t deadline, struct etcd_metrics *out,
		 struct err *err)
{
	struct http_request request = { .method = "GET",
					.deadline = deadline,
					.body_max = METRICS_MAX };
	scoped(http_answer) struct http_answer answer;

	if (etcd_client_do(client, "/metrics", &request, &answer, 1, err))
		return -1;
	if (answer.status != 200)
		return err_set(err, ERR_ETCD, "/metrics: HTTP %ld", answer.status);
	*out = (struct etcd_metrics){ 0 };
	if (answer.body.len)
		etcd_metrics_read(answer.body.data, out);
	return 0;
}
