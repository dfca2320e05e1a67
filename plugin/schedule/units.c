#include "plugin/schedule/units.h"

#include <unistd.h>

#define UNITS "/etc/systemd/system/"

/* embedded by the Makefile */
extern const char text_env[], text_common_conf[], text_etcd_backup_save_service[],
	text_etcd_backup_save_timer[], text_etcd_backup_archive_service[],
	text_etcd_backup_recipients_path[], text_etcd_backup_recipients_service[];

/* Replaces the rest of each line that begins with `start`, unless `value` is NULL. */
struct setting {
	const char *start, *value;
};

static const char *fill(struct arena *arena, const char *text, const struct setting settings[])
{
	const char *filled = "";

	while (*text) {
		const struct setting *s = settings;
		size_t len = strcspn(text, "\n");
		while (s->start && (!s->value || strncmp(text, s->start, strlen(s->start)) != 0))
			s++;
		filled = s->start ? arena_printf(arena, "%s%s%s\n", filled, s->start, s->value)
				  : arena_printf(arena, "%s%.*s\n", filled, (int)len, text);
		text += len + (text[len] == '\n');
	}
	return filled;
}

/* NULL: there are none. */
static const char *in_one_line(const struct template_value *flags, struct arena *arena)
{
	const char *line = NULL;

	for (size_t i = 0; i < flags->count; i++)
		line = arena_join_list(arena, line, " ", flags->items[i]);
	return line;
}

const struct tree *units_make(struct arena *arena, const struct schedule *s)
{
	static const struct {
		const char *path, *text;
		bool is_for_wal;
	} files[] = {
		{ "/etc/etcd-backup/env", text_env, false },
		{ UNITS "etcd-backup-.service.d/common.conf", text_common_conf, false },
		{ UNITS "etcd-backup-save.service", text_etcd_backup_save_service, false },
		{ UNITS "etcd-backup-save.timer", text_etcd_backup_save_timer, false },
		{ UNITS "etcd-backup-archive.service", text_etcd_backup_archive_service, true },
		{ UNITS "etcd-backup-recipients.path", text_etcd_backup_recipients_path, true },
		{ UNITS "etcd-backup-recipients.service", text_etcd_backup_recipients_service,
		  true },
	};
	/* A dynamic user could not write to a directory, nor could we read what it wrote. */
	const bool is_local = !store_is_remote(s->save->store->to);
	const struct setting settings[] = {
		{ "STORE=", s->save->store->to },
		{ "KEEP=", in_one_line(&s->keep, arena) },
		{ "FLAGS=", in_one_line(&s->s3, arena) },
		{ "ETCD_BACKUP_SSH_USER=", s->save->store->ssh->user },
		{ "ETCD_BACKUP_CLUSTER=", s->save->store->cluster_name },
		{ "DynamicUser=", is_local ? "no" : NULL },
		{ "User=", is_local ? arena_printf(arena, "%u", (unsigned)geteuid()) : NULL },
		{ "OnCalendar=", arena_printf(arena, "%s%s%s", s->calendar, s->time_zone ? " " : "",
					      s->time_zone ? s->time_zone : "") },
		{ 0 }
	};
	struct tree *units = tree_map(arena);
	const char *recipients = "";

	for (size_t i = 0; i < s->save->encrypt_to.count; i++)
		recipients =
			arena_printf(arena, "%s%s\n", recipients, s->save->encrypt_to.items[i]);
	if (*recipients)
		tree_set_string(arena, units, "/etc/etcd-backup/recipients", recipients);
	for (size_t i = 0; i < LENGTH(files); i++)
		if (s->ships_wal || !files[i].is_for_wal)
			tree_set_string(arena, units, files[i].path,
					fill(arena, files[i].text, settings));
	return units;
}
