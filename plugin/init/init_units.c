/* init_units: the systemd units, for a cluster that cannot run the jobs itself. */
#include "plugin/init/init.h"

#include "base/file.h"
#include "plugin/schedule/units.h"

#include <fcntl.h>

int init_units_write(const struct schedule *s, const char *directory, struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();

	for (const struct tree *at = units_make(arena, s)->first; at; at = at->next) {
		const char *path = arena_printf(arena, "%s%s", directory, at->key);
		if (file_make_parents(path, err))
			return -1;
		/* the user will add the store's credentials to a copy of env */
		scoped(fd) int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC,
					 text_ends(path, "/env") ? 0600 : 0644);
		if (fd < 0 || file_write_durably(fd, path, at->text, strlen(at->text)))
			return err_errno(err, ERR_FILE, "%s", path);
	}
	return 0;
}

void init_units_advise(const struct schedule *s, const char *directory)
{
	print_notice("\nThe systemd units are in %s.  On the machine that is to run them:\n"
		     "  sudo cp -ri '%s/etc' /",
		     directory, directory);
	print_notice("They need this program in /usr/bin, and the files kubeconfig, id_ed25519 and "
		     "known_hosts in /etc/etcd-backup; add the store's credentials to the file env "
		     "there.  Then:\n"
		     "  sudo systemctl enable --now etcd-backup-save.timer%s\n"
		     "  sudo systemctl start etcd-backup-save\n"
		     "  kubectl etcd-backup status",
		     s->ships_wal ? " etcd-backup-archive" : "");
}
