/*
 * scripts: the shell scripts that run on nodes.  The build embeds scripts/NAME.sh as script_NAME,
 * without its comments.  Each file says what it does; e2e/scripts.bats runs them.
 */
#pragma once

#include "node/node.h"

extern const char script_addresses[], script_can_hang_up[], script_control_plane[],
	script_copy_etcd[], script_databases[], script_detach[], script_etcd_units[],
	script_exist[], script_file_through[], script_find_processes[], script_find_program[],
	script_guard[], script_hang_up[], script_has_open[], script_host_layers[],
	script_link_image[], script_list_tools[], script_last_words[], script_missing_programs[],
	script_oom_kill[], script_other_manifests[], script_compress_small[],
	script_compressed_grpc[], script_pod_log[], script_pod_signs[], script_read_texts[],
	script_relay_fetch[], script_relay_offer[], script_scratch_make[], script_scratch_run[],
	script_sha256[], script_unit_log[], script_decompress[], script_decompressor[],
	script_wal_head[], script_wal_rest[], script_wals_before[], script_hidden_data[],
	script_durably[], script_mount_points[], script_defrag_remains[];
/* for a rebuild or a repair */
extern const char script_copy_directory[], script_copy_from_image[], script_drop_files[],
	script_in_use[], script_kubeadm[], script_listeners[], script_missing_images[],
	script_link_kubelet[], script_put_file[], script_set_server[], script_identity[],
	script_bring_data[], script_make_manifest[], script_load_image[];

/* The first words of an argv that runs a script; its arguments follow. */
#define SH(name) "sh", "-c", script_##name, "sh"
