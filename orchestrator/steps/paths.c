#include "steps/paths.h"

char *path_run(const struct play_ctx *ctx, const char *name)
{
	return service_path(ctx->run, name);
}

char *path_database(const char *data_dir)
{
	return mem_printf("%s/member/snap/db", data_dir);
}

char *path_wal(const char *data_dir, const char *wal_dir)
{
	return wal_dir ? mem_strdup(wal_dir) : mem_printf("%s/member/wal", data_dir);
}

char *path_beside(const char *run, const char *dir, const char *kind, const char *name)
{
	return mem_printf("%s/.%s-%s%s%s", dir, kind, run, name ? "/" : "", name ? name : "");
}

char *path_new_data(const struct play_ctx *ctx, const char *dir, const char *name)
{
	return path_beside(ctx->run, dir, "restoring", name);
}

bool path_is_plain(const char *path)
{
	enum { PLAIN_MAX = 1024 };

	return path[0] == '/' && strlen(path) <= PLAIN_MAX && text_is_printable(path) &&
	       !strstr(path, "/../") && !text_ends(path, "/..");
}
