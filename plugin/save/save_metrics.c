/*
 * save_metrics: the outcome of a save or a drill in Prometheus' text format, for node_exporter's
 * textfile collector or a Pushgateway.  Metrics that a run does not set keep their values, so the
 * time of the last good save survives a failure.
 */
#include "base/base64.h"
#include "base/file.h"
#include "base/http.h"
#include "plugin/save/outcome.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>

enum { METRICS_MAX = 64 * 1024, PUSH_MS = 10 * 1000 };

static void add_gauge(struct buf *out, const struct save_outcome *o, const char *name,
		      const char *help, uint64_t value)
{
	buf_addf(out, "# HELP etcd_backup_%s %s\n# TYPE etcd_backup_%s gauge\n", name, help, name);
	buf_addf(out, "etcd_backup_%s{cluster=\"", name);
	for (const char *at = o->cluster; *at; at++)
		buf_addf(out, strchr("\"\\", *at) ? "\\%c" : "%c", *at);
	buf_addf(out, "\"} %llu\n", (unsigned long long)value);
}

static void write_metrics(const struct save_outcome *o, struct buf *out)
{
	if (o->error && o->is_drill)
		add_gauge(out, o, "last_drill_failure_timestamp_seconds",
			  "When a drill last failed", o->ended);
	else if (o->error)
		add_gauge(out, o, "last_failure_timestamp_seconds", "When a save last failed",
			  o->ended);
	if (o->drilled)
		add_gauge(out, o, "last_drill_timestamp_seconds", "When a drill last succeeded",
			  o->drilled);
	if (o->wal_state.exists)
		add_gauge(out, o, "wal_expected", "Whether the store should get etcd's WAL",
			  o->wal_state.is_expected);
	if (o->has_files != CHOICE_DEFAULT)
		add_gauge(out, o, "control_plane_files_saved",
			  "Whether the store has the keys that a rebuild from the newest snapshot "
			  "needs",
			  o->has_files == CHOICE_TRUE);
	if (o->wal_until)
		add_gauge(out, o, "wal_timestamp_seconds", "How far etcd's WAL is in the store",
			  o->wal_until);
	if (o->is_archive) {
		add_gauge(out, o, "wal_healthy",
			  "Whether the WAL is being shipped, and its last check passed",
			  o->wal_is_healthy);
		add_gauge(out, o, "wal_gap_timestamp_seconds",
			  "When this process last found a gap in the WAL; 0: never", o->wal_gap);
	}
	if (!o->snapshot || o->is_drill)
		return;
	add_gauge(out, o, "last_success_timestamp_seconds", "When the newest snapshot was stored",
		  o->ended);
	add_gauge(out, o, "duration_seconds", "How long the last good save took",
		  (now_ms() - o->began + 500) / 1000);
	add_gauge(out, o, "size_bytes", "Size of the database in the newest snapshot", o->size);
	add_gauge(out, o, "stored_bytes", "Size of the newest snapshot in the store", o->stored);
	add_gauge(out, o, "revision", "etcd's revision in the newest snapshot", o->revision);
}

/* Adds the lines of `old` whose metrics are not in `now`. */
static void keep_old_metrics(const char *old, const char *now, struct buf *out)
{
	while (*old) {
		size_t len = strcspn(old, "\n");
		const bool is_comment = len > strlen("# HELP ") && strncmp(old, "# ", 2) == 0;
		const char *name = old + (is_comment ? strlen("# HELP ") : 0);
		scoped(mem) char *type =
			mem_printf("# TYPE %.*s ", (int)strcspn(name, " {\n"), name);
		if (strncmp(name, "etcd_backup_", strlen("etcd_backup_")) == 0 &&
		    !strstr(now, type))
			buf_addf(out, "%.*s\n", (int)len, old);
		old += len + (old[len] == '\n');
	}
}

int save_metrics_write(const struct save_outcome *o, const char *path, struct err *err)
{
	scoped(buf) struct buf text = BUF_INIT(METRICS_MAX), old = BUF_INIT(METRICS_MAX),
			       now = BUF_INIT(METRICS_MAX);
	scoped(mem) char *part = mem_printf("%s.new", path); /* the collector reads *.prom only */

	write_metrics(o, &now);
	if (file_read_path(path, O_NOFOLLOW, &old) && errno != ENOENT)
		return err_errno(err, ERR_FILE, "%s", path);
	buf_adds(&text, buf_str(&now));
	keep_old_metrics(buf_str(&old), buf_str(&now), &text);
	scoped(fd) int fd = open(part, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0644);
	if (fd < 0 || fchmod(fd, 0644) || file_write(fd, buf_str(&text), text.len) ||
	    file_sync(fd) || rename(part, path) || file_sync_dir(path))
		return err_errno(err, ERR_FILE, "%s", part);
	return 0;
}

/* A cluster name may contain a slash, so it goes into the path as URL-safe base64. */
static void add_group(struct buf *url, const char *cluster)
{
	size_t start = url->len;

	base64_encode(cluster, strlen(cluster), true, url);
	for (size_t i = start; i < url->len; i++)
		url->data[i] = url->data[i] == '+' ? '-' : url->data[i] == '/' ? '_' : url->data[i];
}

static const char *url_without_credentials(const char *url)
{
	const char *start = strstr(url, "://"), *host = start ? start + 3 : url;
	const char *at = text_last(host, strcspn(host, "/"), '@');

	return at ? at + 1 : url;
}

int save_metrics_push(const struct save_outcome *o, const char *url, struct err *err)
{
	static const char *const headers[] = { "Content-Type: text/plain; version=0.0.4", NULL };
	scoped(buf) struct buf text = BUF_INIT(METRICS_MAX), path = BUF_INIT(8 * 1024);
	scoped(http_answer) struct http_answer answer = { 0 };
	size_t len = strlen(url);

	while (len && url[len - 1] == '/')
		len--;
	buf_addf(&path, "%.*s/metrics/job/etcd-backup/cluster@base64/", (int)len, url);
	add_group(&path, o->cluster);
	write_metrics(o, &text);
	/* POST replaces only metrics of the same names */
	const struct http_request request = { .method = "POST",
					      .url = buf_str(&path),
					      .headers = headers,
					      .body = buf_str(&text),
					      .body_len = text.len,
					      .deadline = deadline_in(PUSH_MS),
					      .cancel_fd = -1,
					      .body_max = METRICS_MAX };
	if (http_do(&request, &answer, err))
		return err_in(err, "%s", url_without_credentials(url));
	return answer.status < 300 ? 0
				   : err_set(err, ERR_STORE, "%s: HTTP %ld: %.200s",
					     url_without_credentials(url), answer.status,
					     buf_str(&answer.body));
}
