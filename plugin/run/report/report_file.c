#include "plugin/run/report/report.h"

#include "base/file.h"
#include "base/json.h"
#include "plugin/cli/output.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

enum { PAGE_MAX = 16 * 1024 * 1024 };

/* ".html" alone is not a file name. */
static bool has_ending(const char *path, const char *ending)
{
	return strlen(path) > strlen(ending) && text_ends(path, ending);
}

static int check_is_new(const char *path, struct err *err)
{
	struct stat st;

	if (!lstat(path, &st)) {
		err_set(err, ERR_FILE, "--report: %s already exists", path);
		return err_hint(err, "a report never overwrites a file: choose another name");
	}
	return errno == ENOENT ? 0 : err_errno(err, ERR_FILE, "--report: %s", path);
}

int report_file_check(const char *path, struct err *err)
{
	if (!path)
		return 0;
	if (!has_ending(path, ".html") && !has_ending(path, ".json"))
		return err_set(err, ERR_USAGE, "--report: %s must end in .html or .json", path);
	const char *slash = strrchr(path, '/');
	scoped(mem) char *part = mem_printf("%s.part", path);
	scoped(mem) char *directory =
		slash ? mem_printf("%.*s/", (int)(slash - path), path) : mem_strdup(".");
	if (check_is_new(path, err) || check_is_new(part, err))
		return -1;
	if (access(directory, W_OK | X_OK))
		return err_errno(err, ERR_FILE, "--report: cannot write to %s", directory);
	return 0;
}

int report_file_write(const char *path, const struct tree *report, struct err *err)
{
	scoped(buf) struct buf text = BUF_INIT(PAGE_MAX);
	scoped(mem) char *part = mem_printf("%s.part", path);

	if (has_ending(path, ".html") ? report_html(report, &text, err)
				      : json_write(report, false, &text, err))
		return -1;
	scoped(fd) int fd = open(part, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0600);
	if (fd < 0)
		return err_errno(err, ERR_FILE, "%s", part);
	if (!file_write(fd, text.data, text.len) && !file_sync(fd) &&
	    !file_rename_new(AT_FDCWD, part, path) && !file_sync_dir(path))
		return 0;
	err_errno(err, ERR_FILE, "%s", path);
	unlink(part);
	return -1;
}

bool report_file_end(const char *path, const struct tree *report)
{
	struct err err = ERR_INIT;

	if (report_file_write(path, report, &err))
		print_warning("the report was not written: %s", err.text);
	else
		print_notice("Report: %s", path);
	return !err.code;
}
