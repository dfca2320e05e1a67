#include "snapshot/keys.h"

#include "snapshot/age/age_keyfile.h"

int snapshot_keys_read(struct snapshot_keys *keys, struct err *err)
{
	if (keys->is_read)
		return 0;
	keys->passphrase = (struct buf)BUF_SECRET(AGE_PASSPHRASE_MAX);
	if (age_identities_files(&keys->identities, keys->identity_files.items,
				 keys->identity_files.count, err))
		return err_in(err, "--identity");
	if (keys->passphrase_file &&
	    age_passphrase_file(keys->passphrase_file, &keys->passphrase, err))
		return err_in(err, "--passphrase-file");
	keys->is_read = true;
	return 0;
}

void snapshot_keys_release(struct snapshot_keys *keys)
{
	age_identities_release(&keys->identities);
	buf_release(&keys->passphrase);
}
