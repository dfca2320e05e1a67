/*
 * test_etcd_metrics: reads what etcd 3.7 writes at /metrics.
 */
#include "base/test/check.h"
#include "etcd/etcd_metrics.h"
#include "etcd/grpc.h"

#include <netinet/in.h>
#include <pthread.h>
#include <unistd.h>

static void test_read(void)
{
	char text[] =
		"# TYPE etcd_disk_wal_fsync_duration_seconds histogram\n"
		"etcd_disk_wal_fsync_duration_seconds_bucket{le=\"0.001\"} 10\n"
		"etcd_disk_wal_fsync_duration_seconds_bucket{le=\"0.008\"} 90\n"
		"etcd_disk_wal_fsync_duration_seconds_bucket{le=\"0.016\"} 100\n"
		"etcd_disk_wal_fsync_duration_seconds_bucket{le=\"+Inf\"} 100\n"
		"etcd_disk_wal_fsync_duration_seconds_sum 0.5\n"
		"etcd_disk_wal_fsync_duration_seconds_count 100\n"
		"etcd_disk_backend_commit_duration_seconds_bucket{le=\"8.192\"} 90\n"
		"etcd_disk_backend_commit_duration_seconds_bucket{le=\"+Inf\"} 100\n"
		"etcd_debugging_mvcc_db_compaction_last 1.79793296e+09\n"
		"process_start_time_seconds 1.79793e+09\n"
		"grpc_server_handled_total{grpc_code=\"Canceled\",grpc_method=\"Snapshot\",x=\"y\"}"
		" 1\n"
		"grpc_server_handled_total{grpc_code=\"OK\",grpc_method=\"Snapshot\",x=\"y\"} 2\n"
		"grpc_server_started_total{grpc_method=\"Snapshot\",x=\"y\"} 4\n"
		"grpc_server_started_total{grpc_method=\"Watch\",x=\"y\"} 9\n";
	char none[] = "etcd_disk_wal_fsync_duration_seconds_bucket{le=\"+Inf\"} 0\nodd\n\n{ 1\n";
	struct etcd_metrics m;

	etcd_metrics_read(text, &m);
	CHECK_INT(m.fsync_ms, 16); /* 15.2 */
	CHECK_INT(m.commit_ms, 8192);
	CHECK_INT(m.compacted_at, 1797932960);
	CHECK_INT(m.started_at, 1797930000);
	CHECK_INT(m.snapshots, 1);
	etcd_metrics_read(none, &m);
	CHECK_INT(m.fsync_ms + m.commit_ms + m.compacted_at + m.started_at + m.snapshots, 0);
}

static void *serve_empty_page(void *listener)
{
	static const char response[] = "HTTP/1.1 200 OK\r\ncontent-length: 0\r\n\r\n";
	scoped(fd) int fd = accept(*(int *)listener, NULL, NULL);
	char request[4096];

	if (read(fd, request, sizeof(request)) > 0)
		(void)!write(fd, response, strlen(response));
	return NULL;
}

static void test_empty_page(void)
{
	struct sockaddr_in address = { .sin_family = AF_INET,
				       .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	socklen_t len = sizeof(address);
	scoped(fd) int listener = socket(AF_INET, SOCK_STREAM, 0);
	struct node node = { .direct = true, .cancel_fd = -1 };
	struct etcd_client client = { .node = &node, .host = "127.0.0.1" };
	struct etcd_metrics m = { .snapshots = 7 };
	struct err err = ERR_INIT;
	pthread_t server;

	http_init();
	CHECK(!bind(listener, (struct sockaddr *)&address, len) && !listen(listener, 1) &&
	      !getsockname(listener, (struct sockaddr *)&address, &len));
	snprintf(client.url, sizeof(client.url), "http://127.0.0.1:%u", ntohs(address.sin_port));
	CHECK_INT(pthread_create(&server, NULL, serve_empty_page, &listener), 0);
	CHECK_INT(etcd_metrics(&client, deadline_in(30000), &m, &err), 0);
	CHECK_INT(m.snapshots, 0);
	pthread_join(server, NULL);
}

TESTS(TEST(test_read), TEST(test_empty_page))
