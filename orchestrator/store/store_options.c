#include "store/store_options.h"

#include "store/s3/s3_xml.h"

int store_options_open(const struct store_options *settings, const char *url, int cancel_fd,
		       struct store **out, struct err *err)
{
	struct store_settings all = { .s3 = settings->s3,
				      .ssh = *settings->ssh,
				      .cancel_fd = cancel_fd,
				      .retry_ms = settings->retry_ms,
				      .shares_memory = settings->shares_memory };

	all.s3.path_style = settings->path_style ? text_same(settings->path_style, "true") : -1;
	all.ssh.jump = NULL; /* --ssh-jump is the way to the nodes */
	if (!url) {
		err_set(err, ERR_USAGE, "%s needs --from URL", settings->title);
		return err_hint(err, "or name the cluster's profile or recovery kit: --profile "
				     "NAME, --kit FILE");
	}
	if (all.s3.kms_key_id && !text_same(all.s3.sse, "aws:kms"))
		return err_set(err, ERR_USAGE, "--s3-kms-key-id needs --s3-sse=aws:kms");
	if (settings->version_at &&
	    (s3_time_iso(settings->version_at, &all.version_at) || !all.version_at))
		return err_set(err, ERR_USAGE,
			       "--s3-version-at needs a time such as 2026-08-21T14:02:10Z");
	/* by identity: a copy may go from the past of a store to its present */
	if (url == settings->to && url != settings->from)
		all.version_at = 0;
	*out = store_open(url, &all, err);
	return *out ? 0 : -1;
}
