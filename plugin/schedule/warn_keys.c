#include "plugin/schedule/warn_keys.h"

#include "cluster/earlier_nodes.h"
#include "plugin/cli/output.h"
#include "store/catalog.h"

#define ADVICE                                                                                \
	"Without them, rebuild cannot use the job's snapshots.  Add --with-pki, or run this " \
	"now and after each upgrade: kubectl etcd-backup save --to %s --encrypt-to age1..."

void schedule_warn_no_keys(const struct save_settings *settings, const struct kubeconfig *config)
{
	const char *url = settings->store->to;
	scoped(store) struct store *store = NULL;
	scoped(catalog) struct catalog catalog = { .arena = NULL };
	struct err err = ERR_INIT;

	if (settings->with_pki != CHOICE_DEFAULT)
		return;
	if (store_options_open(settings->store, url, -1, &store, &err) ||
	    catalog_read(store, &catalog, &err)) {
		print_warning("cannot tell whether %s has the control plane's keys (%s).  " ADVICE,
			      url, err.text, url);
		return;
	}
	for (size_t i = 0; i < catalog.count; i++) {
		const struct catalog_entry *entry = &catalog.entries[i];
		if (entry->state == CATALOG_OK && entry->metadata.control_plane_files.name &&
		    metadata_fits_kubeconfig(&entry->metadata, config))
			return;
	}
	print_warning("nothing in %s has the control plane's keys.  " ADVICE, url, url);
}
