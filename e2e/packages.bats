# What people install: the manifest with the real krew, and the Debian package with dpkg.
# needs: docker git systemd

load lib/test

setup_file() {
	local port
	need_built kubectl-etcd_backup
	need_kubernetes
	KREW=$(kind/program krew 0.5.0)
	port=$(free_port)
	export KREW SITE=http://127.0.0.1:$port RELEASES=$SHARED/releases/download
	mkdir "$SHARED/bin"
	ln -s "$KUBECTL" "$SHARED/bin/kubectl"
	ln -s "$KREW/krew" "$SHARED/bin/kubectl-krew"
	strip -o "$SHARED/kubectl-etcd_backup" "$BUILD/kubectl-etcd_backup" # quicker to pack
	make_release 0.1.0
	make_release 0.2.0
	background "$SHARED/log" python3 -m http.server --bind 127.0.0.1 -d "$SHARED" "$port"
	wait_for 60 "the web server" listens "$port"
}

setup() {
	export HOME=$WORK KREW_ROOT=$WORK/krew KREW_DEFAULT_INDEX_URI=$WORK/index
	export KREW_NO_UPGRADE_CHECK=1 PATH=$WORK/krew/bin:$SHARED/bin:$PATH
}

# make_release VERSION: no two archives are the same, so a checksum in the wrong place shows.
make_release() {
	local platform
	mkdir -p "$RELEASES/v$1"
	for platform in {linux,darwin}-{amd64,arm64}; do
		echo "$1 $platform" >"$SHARED/LICENSE"
		tar -C "$SHARED" -c LICENSE kubectl-etcd_backup |
			gzip -1 >"$RELEASES/v$1/kubectl-etcd_backup-$platform.tar.gz"
	done
	VERSION=$1 HOME_PAGE=$SITE krew/manifest "$RELEASES/v$1"
}

put_in_index() {
	install -D -t "$WORK/index/plugins" "$RELEASES/v$1/etcd-backup.yaml"
	git -C "$WORK/index" init -q
	git -C "$WORK/index" add plugins
	git -C "$WORK/index" -c user.name=test -c user.email=test@localhost commit -qm "$1"
}

install_deb() {
	mkdir -p "$WORK"/root/var/lib/dpkg/{info,updates}
	touch "$WORK/root/var/lib/dpkg/status"
	krew/deb "$WORK/a.deb" "$(dpkg --print-architecture)" "$SHARED/kubectl-etcd_backup"
	dpkg --root="$WORK/root" --log="$WORK/log" --install "$WORK/a.deb"
}

@test "the manifest suits krew's index, on each platform" {
	"$KREW/validate-krew-manifest" -manifest "$RELEASES/v0.1.0/etcd-backup.yaml"
}

@test "krew installs and upgrades the plugin, and kubectl still completes its commands" {
	put_in_index 0.1.0
	kubectl krew install etcd-backup
	kubectl etcd-backup completion --install
	put_in_index 0.2.0
	kubectl krew upgrade etcd-backup
	assert_equal "$(ls "$KREW_ROOT/store/etcd-backup")" v0.2.0
	run -0 kubectl __complete etcd-backup rest
	assert_line --regexp '^restore'
}

@test "a manifest without a home page installs from an archive" {
	cp "$RELEASES"/v0.1.0/*.tar.gz "$WORK"
	HOME_PAGE='' krew/manifest "$WORK"
	put_in_index 0.2.0 # krew does not work without an index
	kubectl krew update
	kubectl krew install --manifest="$WORK/etcd-backup.yaml" \
		--archive="$WORK/kubectl-etcd_backup-linux-$(dpkg --print-architecture).tar.gz"
	kubectl etcd-backup version
}

@test "systemd finds no fault in the units of the Debian package" {
	local units=$WORK/root/usr/lib/systemd/system
	install_deb
	cp /lib/systemd/system/*.target "$units" # the units refer to these
	cp /bin/true "$WORK/root/usr/bin/systemctl"
	run -0 systemd-analyze verify --man=no --root="$WORK/root" "$units"/etcd-*.{service,timer,path}
	refute_output
}

@test "only root can read the Debian package's file for credentials" {
	install_deb
	run -0 stat -c '%U %a' "$WORK/root/etc/etcd-backup/env"
	assert_output 'root 600'
}

@test "a tag that is not the program's version is not published" {
	VERSION=0.1.0 run -1 krew/publish "$RELEASES/v0.1.0" v0.2.0
	assert_output --partial "the tag is 'v0.2.0'"
}
