/*
 * test_azure_sas: SAS URLs as people copy them, good and bad.
 */
#include "store/azure/azure_sas.h"

#include "base/test/check.h"

#define HOST "https://a.blob.core.windows.net"
#define QUERY "sv=2022-11-02&sig=SECRET%2B%3D"

static void test_places(void)
{
	static const struct {
		const char *url, *base, *path;
	} table[] = {
		{ HOST "/backups?" QUERY, HOST, "/backups" },
		{ HOST "/backups/?" QUERY "\r\n", HOST, "/backups" },
		{ HOST "/?" QUERY, HOST, "/backups" },
		{ HOST "?" QUERY, HOST, "/backups" },
		{ "http://localhost:1/a/backups?" QUERY, "http://localhost:1", "/a/backups" },
		{ "https://10.0.0.1/backups?" QUERY, "https://10.0.0.1", "/backups/backups" },
	};
	scoped(arena) struct arena *arena = arena_new();

	for (size_t i = 0; i < sizeof(table) / sizeof(table[0]); i++) {
		struct azure_sas sas = { .base = NULL };
		struct err err = ERR_INIT;
		CHECK_INT(azure_sas_parse(arena, table[i].url, "backups", &sas, &err), 0);
		CHECK_STR(sas.base, table[i].base);
		CHECK_STR(sas.path, table[i].path);
		CHECK_STR(sas.token, QUERY);
	}
}

static void test_parameters(void)
{
	static const struct {
		const char *parameters, *permissions;
		uint64_t until;
	} table[] = {
		{ "sp=rl&se=2013-05-24T00:00:07Z", "rl", 1369353607 },
		{ "ske=2020-01-01&spr=https&se=2013-05-24T00%3A01Z&sp=r", "r", 1369353660 },
		{ "se=2013-05-24", "", 1369353600 },
		{ "si=policy", "", 0 },
	};
	scoped(arena) struct arena *arena = arena_new();

	for (size_t i = 0; i < sizeof(table) / sizeof(table[0]); i++) {
		const char *url = arena_printf(arena, "%s?%s&%s", HOST, table[i].parameters, QUERY);
		struct azure_sas sas = { .base = NULL };
		struct err err = ERR_INIT;
		CHECK_INT(azure_sas_parse(arena, url, "backups", &sas, &err), 0);
		CHECK_STR(sas.permissions, table[i].permissions);
		CHECK_INT(sas.until, table[i].until);
	}
}

static void test_refused(void)
{
	static const char *const table[][2] = {
		{ QUERY, "not a URL" },
		{ "'" HOST "?" QUERY "'", "not a URL" },
		{ "BlobEndpoint=" HOST ";SharedAccessSignature=" QUERY, "not a URL" },
		{ HOST "/backups&" QUERY, "not a URL" },
		{ "https://me:SECRET@host/?" QUERY, "not a URL" },
		{ HOST "?sp=r&amp;" QUERY, "a character" },
		{ HOST "?" QUERY "\nHost: other", "a character" },
		{ HOST "?sp=rl", "no signature" },
		{ "http://a.blob.core.windows.net?" QUERY, "https://" },
		{ HOST "/other?" QUERY, "for \"other\", not for the container \"backups\"" },
		{ HOST "/backups/prod?" QUERY, "for \"backups/prod\"" },
	};
	scoped(arena) struct arena *arena = arena_new();

	for (size_t i = 0; i < sizeof(table) / sizeof(table[0]); i++) {
		struct azure_sas sas;
		struct err err = ERR_INIT;
		CHECK_INT(azure_sas_parse(arena, table[i][0], "backups", &sas, &err), -1);
		CHECK_ERR(err, ERR_CONFIG, table[i][1]);
		CHECK(!strstr(err.text, "SECRET") && !strstr(err.hint, "SECRET"));
	}
}

TESTS(TEST(test_places), TEST(test_parameters), TEST(test_refused))
