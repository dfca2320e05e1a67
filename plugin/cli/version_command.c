/* version: needs no cluster. */
#include "plugin/cli/options.h"
#include "plugin/cli/version.h"

#include <curl/curl.h>
#include <expat.h>
#include <jansson.h>
#include <libssh2.h>
#include <openssl/crypto.h>
#include <uv.h>
#include <yaml.h>
#include <zlib.h>
#include <zstd.h>

/* Reports the loaded libraries, which may be newer than those used for the build. */
static struct tree *library_versions(struct arena *arena)
{
	const curl_version_info_data *curl = curl_version_info(CURLVERSION_NOW);
	struct tree *map = tree_map(arena);

	tree_set_string(arena, map, "curl", curl->version);
	tree_set_string(arena, map, "expat", XML_ExpatVersion() + strlen("expat_"));
	tree_set_string(arena, map, "jansson", jansson_version_str());
	tree_set_string(arena, map, "libssh2", libssh2_version(0));
	tree_set_string(arena, map, "libuv", uv_version_string());
	tree_set_string(arena, map, "libyaml", yaml_get_version_string());
	tree_set_string(arena, map, "nghttp2", curl->nghttp2_version);
	tree_set_string(arena, map, "openssl", OpenSSL_version(OPENSSL_VERSION_STRING));
	tree_set_string(arena, map, "zlib", zlibVersion());
	tree_set_string(arena, map, "zstd", ZSTD_versionString());
	return map;
}

static int cmd_version(const struct options *opts, struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	struct tree *map = tree_map(arena);

	if (!output_is_document(opts->print.output)) {
		print_line("kubectl-etcd_backup " VERSION);
		return print_flush(err);
	}
	tree_set_kind(arena, map, "Version");
	tree_set_string(arena, map, "version", VERSION);
	tree_set(arena, map, "libraries", library_versions(arena));
	return print_tree(map, opts->print.output, err);
}

const struct command version_command = {
	.name = "version",
	.about = "Print the version",
	.details = "Needs no cluster.  -o json also shows the library versions.",
	.examples = "  # Print the version\n"
		    "  kubectl etcd-backup version\n",
	.flags = { document_flags },
	.run = cmd_version,
};
