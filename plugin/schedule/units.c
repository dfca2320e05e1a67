#include "plugin/schedule/units.h"

#include <string.h>

#define UNITS "/etc/systemd/system/"

/* embedded by the Makefile */
extern const char text_env[], text_common_conf[], text_etcd_backup_save_service[],
	text_etcd_backup_save_timer[], text_etcd_backup_archive_service[],
	text_etcd_backup_recipients_path[], text_etcd_backup_recipients_service[];

/* Replaces the rest of each line that begins with `start`, unless `value` is NULL. */
struct setting {
	const char *start, *value;
};

static void print_file(const char *path, const char *text, const struct setting settings[])
{
	print_line("# %s", path);
	while (*text) {
		const struct setting *s = settings;
		size_t len = strcspn(text, "\n");
		while (s->start && (!s->value || strncmp(text, s->start, strlen(s->start)) != 0))
			s++;
		if (s->start)
			print_line("%s%s", s->start, s->value);
		else
			print_line("%.*s", (int)len, text);
		text += len + (text[len] == '\n');
	}
	print_line("%s", "");
}

/* NULL: there are none. */
static const char *in_one_line(const struct template_value *flags, struct arena *arena)
{
	const char *line = NULL;

	for (size_t i = 0; i < flags->count; i++)
		line = arena_join_list(arena, line, " ", flags->items[i]);
	return line;
}

void units_print(const struct schedule *s, const char *calendar)
{
	scoped(arena) struct arena *arena = arena_new();
	const struct setting settings[] = {
		{ "STORE=", s->save->store->to },
		{ "KEEP=", in_one_line(&s->keep, arena) },
		{ "FLAGS=", in_one_line(&s->s3, arena) },
		{ "OnCalendar=", arena_printf(arena, "%s%s%s", calendar, s->time_zone ? " " : "",
					      s->time_zone ? s->time_zone : "") },
		{ 0 }
	};
	print_file("/etc/etcd-backup/env", text_env, settings);
	if (s->save->encrypt_to.count)
		print_line("# /etc/etcd-backup/recipients");
	for (size_t i = 0; i < s->save->encrypt_to.count; i++)
		print_line("%s%s", s->save->encrypt_to.items[i],
			   i + 1 == s->save->encrypt_to.count ? "\n" : "");
	print_file(UNITS "etcd-backup-.service.d/common.conf", text_common_conf, settings);
	print_file(UNITS "etcd-backup-save.service", text_etcd_backup_save_service, settings);
	print_file(UNITS "etcd-backup-save.timer", text_etcd_backup_save_timer, settings);
	if (!s->ships_wal)
		return;
	print_file(UNITS "etcd-backup-archive.service", text_etcd_backup_archive_service, settings);
	print_file(UNITS "etcd-backup-recipients.path", text_etcd_backup_recipients_path, settings);
	print_file(UNITS "etcd-backup-recipients.service", text_etcd_backup_recipients_service,
		   settings);
}
