/*
 * test_api_resources: reads the discovery documents of a fake API server.  Replaces kube_do().
 */
#include "kube/api_resources.h"

#include "base/test/check.h"

#define LISTED ",\"namespaced\":true,\"verbs\":[\"get\",\"list\"]}"

/* The preferred version of batch has no CronJobs. */
static const struct {
	const char *path, *text;
} served[] = {
	{ "/api/v1", "{\"resources\":[{\"name\":\"pods\"" LISTED "]}" },
	{ "/apis",
	  "{\"groups\":["
	  "{\"name\":\"gone.example\",\"versions\":[{\"groupVersion\":\"gone.example/v1\"}],"
	  "\"preferredVersion\":{\"groupVersion\":\"gone.example/v1\"}},"
	  "{\"name\":\"batch\",\"versions\":[{\"groupVersion\":\"batch/v2alpha1\"},"
	  "{\"groupVersion\":\"batch/v1\"},{\"groupVersion\":\"batch/v1beta1\"}],"
	  "\"preferredVersion\":{\"groupVersion\":\"batch/v1\"}},"
	  "{\"name\":\"example.com\",\"versions\":[{\"groupVersion\":\"example.com/v1\"}],"
	  "\"preferredVersion\":{\"groupVersion\":\"example.com/v1\"}}]}" },
	{ "/apis/batch/v1",
	  "{\"resources\":[{\"name\":\"jobs\"" LISTED ",{\"name\":\"jobs/status\"" LISTED "]}" },
	{ "/apis/batch/v1beta1",
	  "{\"resources\":[{\"name\":\"cronjobs\",\"singularName\":\"cronjob\"" LISTED
	  ",{\"name\":\"jobs\"" LISTED "]}" },
	{ "/apis/example.com/v1", "{\"resources\":[{\"name\":\"jobs\"" LISTED "]}" },
};

static struct kube kube;

int kube_do(struct kube *client, const char *path, const struct kube_request *request,
	    uint64_t deadline, struct http_answer *answer, struct err *err)
{
	(void)client;
	(void)request;
	(void)deadline;
	(void)err;
	*answer = (struct http_answer){ .status = 503, .body = BUF_INIT(4096) };
	for (size_t i = 0; i < sizeof(served) / sizeof(served[0]); i++)
		if (strcmp(path, served[i].path) == 0) {
			answer->status = 200;
			return buf_adds(&answer->body, served[i].text);
		}
	return 0;
}

static const char *path_of(const struct api_resources *resources, const char *name)
{
	const struct api_resource *one = api_resources_find(resources, name);

	return one ? one->path : NULL;
}

static void test_versions(void)
{
	scoped(arena) struct arena *arena = arena_new();
	struct api_resources resources;
	struct err err = ERR_INIT;

	CHECK_INT(api_resources_read(&kube, arena, 0, &resources, &err), 0);
	CHECK_STR(err.text, "");
	CHECK_STR(path_of(&resources, "cronjob"), "/apis/batch/v1beta1/cronjobs");
	/* in the preferred version, though another comes first; once in each group */
	CHECK_STR(path_of(&resources, "jobs"), "/apis/batch/v1/jobs");
	CHECK_STR(path_of(&resources, "jobs.example.com"), "/apis/example.com/v1/jobs");
	CHECK_STR(path_of(&resources, "pods"), "/api/v1/pods");
	CHECK_INT(resources.count, 4);
}

/* A resource may exist in a group that did not answer. */
static void test_silent(void)
{
	scoped(arena) struct arena *arena = arena_new();
	struct api_resources resources;
	struct err err = ERR_INIT;

	CHECK_INT(api_resources_read(&kube, arena, 0, &resources, &err), 0);
	CHECK_STR(resources.unanswered_groups,
		  "gone.example, batch"); /* the latter in one version of three */
	CHECK(api_resources_may_have(&resources, "widgets.gone.example"));
	CHECK(!api_resources_may_have(&resources, "widgets.example"));
	CHECK(!api_resources_may_have(&resources, "widgets.gone.example.com"));
	CHECK(api_resources_may_have(&resources, "widgets")); /* of batch */
	resources.unanswered_groups = "gone.example, custom.metrics.k8s.io";
	CHECK(!api_resources_may_have(&resources, "widgets"));
	resources.unanswered_groups = "gone.example, storage.k8s.io";
	CHECK(api_resources_may_have(&resources, "widgets"));
	resources.unanswered_groups = NULL;
	CHECK(!api_resources_may_have(&resources, "widgets"));
}

TESTS(TEST(test_versions), TEST(test_silent))
