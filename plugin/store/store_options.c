#include "plugin/store/store_options.h"

#include "base/text.h"

int store_options_open(const struct options *opts, const char *url, int cancel_fd,
		       struct store **out, struct err *err)
{
	struct store_settings settings = {
		.s3 = { .endpoint = opts->s3_endpoint,
			.region = opts->s3_region,
			.profile = opts->s3_profile,
			.ca_file = opts->s3_ca_file,
			.sse = opts->s3_sse,
			.kms_key_id = opts->s3_kms_key_id,
			.path_style = !opts->s3_path_style
					      ? -1
					      : text_same(opts->s3_path_style, "true") },
		.ssh = { .user = opts->ssh_user,
			 .key = opts->ssh_key,
			 .port = (unsigned)opts->ssh_port,
			 .known_hosts = opts->ssh_known_hosts,
			 .config = opts->ssh_config,
			 .command = opts->ssh_command },
		.cancel_fd = cancel_fd,
		.shares_memory = opts->all_members,
	};

	if (!url)
		return err_set(err, ERR_USAGE, "%s needs --from URL", opts->command);
	if (opts->s3_kms_key_id && !text_same(opts->s3_sse, "aws:kms"))
		return err_set(err, ERR_USAGE, "--s3-kms-key-id needs --s3-sse=aws:kms");
	struct store *store = store_open(url, &settings, err);
	if (!store)
		return -1;
	*out = store;
	return 0;
}
