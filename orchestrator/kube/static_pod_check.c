#include "kube/static_pod_check.h"

static const char *const word_lists[] = { "command", "args" };

static int hint_plain_value(struct err *err)
{
	return err_hint(err, "put the literal value in etcd's manifest");
}

int static_pod_check_value(const char *value, struct err *err)
{
	if (!value || !strstr(value, "$("))
		return 0;
	err_set(err, ERR_CONFIG, "\"%s\" refers to a variable: its value is not in the manifest",
		value);
	return hint_plain_value(err);
}

static bool is_shell(const char *word)
{
	const char *slash = strrchr(word, '/'), *name = slash ? slash + 1 : word;

	return strcmp(name, "sh") == 0 || strcmp(name, "bash") == 0 || strcmp(name, "dash") == 0 ||
	       strcmp(name, "ash") == 0;
}

/* Looks for a shell before the first flag, even after a wrapper such as env, nice or tini. */
static int find_shell(const struct tree *container, const char *list, struct err *err)
{
	const char *name = tree_string(container, "name");

	for (const struct tree *at = tree_first(container, list); at; at = at->next) {
		const char *word = tree_text(at);
		if (!word)
			return err_set(err, ERR_CONFIG, "%s's %s has an entry that is not a string",
				       name, list);
		if (strncmp(word, "--", 2) == 0 && word[2])
			return 0;
		if (!is_shell(word))
			continue;
		err_set(err, ERR_CONFIG, "%s is started by %s: its flags cannot be read", name,
			word);
		return err_hint(err, "list the program and each flag as separate items of "
				     "`command`, as kubeadm does");
	}
	return 0;
}

int static_pod_check_program(const struct tree *container, struct err *err)
{
	if (find_shell(container, word_lists[0], err))
		return -1;
	return find_shell(container, word_lists[1], err);
}

/* etcd also reads each flag from a variable, whose value may come from another object. */
static int check_env(const struct tree *container, struct err *err)
{
	for (const struct tree *at = tree_first(container, "env"); at; at = at->next) {
		const char *name = tree_string(at, "name");
		if (!name || strncmp(name, "ETCD_", 5) != 0)
			continue;
		if (tree_get(at, "valueFrom")) {
			err_set(err, ERR_CONFIG,
				"%s is set by valueFrom: its value is not in the manifest", name);
			return hint_plain_value(err);
		}
		if (static_pod_check_value(tree_string(at, "value"), err))
			return err_in(err, "%s", name);
	}
	if (!tree_get(container, "envFrom"))
		return 0;
	err_set(err, ERR_CONFIG, "etcd has envFrom: its settings are not in the manifest");
	return hint_plain_value(err);
}

int static_pod_check_etcd(const struct tree *container, struct err *err)
{
	if (static_pod_check_program(container, err))
		return -1;
	for (size_t i = 0; i < 2; i++) {
		for (const struct tree *at = tree_first(container, word_lists[i]); at;
		     at = at->next) {
			if (!tree_text(at))
				return err_set(err, ERR_CONFIG,
					       "etcd's %s has an entry that is not a string",
					       word_lists[i]);
			if (static_pod_check_value(tree_text(at), err))
				return -1;
		}
	}
	return check_env(container, err);
}
