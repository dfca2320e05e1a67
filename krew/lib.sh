# lib.sh: settings and helpers shared by these scripts.
# shellcheck shell=bash

VERSION=${VERSION:-$(sed -n 's/^#define VERSION "\(.*\)"/\1/p' plugin/cli/version.h)}
CACHE=${XDG_CACHE_HOME:-$HOME/.cache}/kubectl-etcd-backup
SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(git log -1 --format=%ct)}
export SOURCE_DATE_EPOCH

# The project URL.  Release files are under releases/download/vVERSION.  Defaults to the git remote "origin".
# To set it explicitly: make packages HOME_PAGE=https://...
HOME_PAGE=${HOME_PAGE-$({ git remote get-url origin 2>/dev/null || true; } |
	sed -nE 's#^(ssh://)?git@([^:/]+)[:/]#https://\2/#; s#^https://[^/@]*@#https://#; s#(\.git)?/*$##; /^https:/p')}

# sums DIR: SHA256SUMS of all files in it
sums() {
	local files
	mapfile -t files < <(find "$1" -maxdepth 1 -type f ! -name SHA256SUMS -printf '%P\n' | LC_ALL=C sort)
	(cd "$1" && sha256sum -- "${files[@]}" >SHA256SUMS)
}

# packed DIR: writes a reproducible tar archive to stdout
packed() {
	tar --sort=name --mtime="@$SOURCE_DATE_EPOCH" --owner=0 --group=0 --numeric-owner --format=gnu -C "$1" -c .
}

# ca_bundle: prints the path of Mozilla's CA bundle, from certifi.  The host's bundle may contain extra CAs.
ca_bundle() {
	local version=2026.10.19.post1 sum=1324c476b4811eff41a8bc2122cd0bbd4d9c7234c725446d99ab1612b3a7fdd2 dir
	dir=$CACHE/certifi-$version
	if [ ! -d "$dir" ]; then
		python3 -m pip install -q --root-user-action=ignore --no-deps --require-hashes --target "$dir.$$" \
			-r <(echo "certifi==$version --hash=sha256:$sum") >&2
		mv -T "$dir.$$" "$dir"
	fi
	echo "$dir/certifi/cacert.pem"
}
