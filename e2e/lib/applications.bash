# Two workers, the applications of e2e/applications/shop.yaml, and their judge.  Needs lib/base,
# lib/kind, $WORK and $CACHE, and not bats.
#
#   applications_up         until the test ends; the judge watches from here on
#   plugin recover --yes
#   kubelets_catch_up
#   applications_settle
#   applications_judge      prints the verdict, and fails unless it is sure that there was no harm
# shellcheck disable=SC2153,SC2154 # kind_up sets the variables

all_node_names() { NODES=$NODES,$WORKER_NODES node_names; }
ledgers() { NODES=$NODES,$WORKER_NODES on_all 'cat /var/ledger/log'; }
ledger_time() { cut -d ' ' -f 1 /proc/uptime; }

# The image has only Debian's static busybox, and e2e/applications/app.
load_shop_image() {
	local root=$WORK/shop-image image=localhost/shop:test applet node
	mkdir -p "$root"/{bin,tmp}
	if [[ ! -x $CACHE/busybox/bin/busybox ]]; then
		env -C "$WORK" apt-get -q download busybox-static
		dpkg -x "$WORK"/busybox-static_*.deb "$CACHE/busybox"
	fi
	cp "$CACHE/busybox/bin/busybox" e2e/applications/app "$root/bin/"
	# The provisioner runs its node's kubectl, which may need the loader, though no library.
	cp --parents "$(ldd /bin/true | grep -o '/\S*/ld-\S*')" "$root"
	for applet in sh httpd mkdir rm sleep tail timeout wget; do
		ln -sf busybox "$root/bin/$applet"
	done
	tar -C "$root" -c . | docker import --change 'ENTRYPOINT ["/bin/app"]' - $image
	docker save -o "$root.tar" $image
	docker rmi $image
	for node in $(all_node_names); do
		docker exec -i "$node" ctr -n k8s.io images import - <"$root.tar"
	done
}

applications_up() {
	delete_applications # of a test that was killed
	defer applications_down
	WORKERS=2 kind_up
	NODES=$NODES,$WORKER_NODES on_all 'rm -rf /var/ledger'
	load_shop_image
	put "$(<e2e/applications/shop.yaml)"
	applications_settle
	applications_watch
}

delete_applications() {
	wait_for 240 "the applications to go" \
		k delete namespaces,pv,storageclasses,clusterrolebindings -l fixture=shop
}

# The workers take their pods with them, so that nothing waits for those to end.
applications_down() {
	delete namespaces -l fixture=shop && WORKERS=0 kind_up && delete_applications
}

# applications_watch: the judge forgets what has happened so far.
applications_watch() { WATCHED_SINCE=$(ledger_time); }

# applications_work VERSION: for five seconds, every client gets that answer and no other, and one
# database writes.
applications_work() {
	local WATCHED_SINCE verdict
	applications_watch
	sleep 5
	verdict=$(applications_judge) &&
		jq -e --arg version "$1" '.answers | keys == [$version]' <<<"$verdict" && return
	echo "$verdict"
	k get pods --all-namespaces -o wide
	return 1
}

# kubelets_catch_up: each kubelet has seen the API as it is now.  After a restore that can take a
# minute, in which the API shows pods that do not exist, and the harm has not begun yet.
kubelets_catch_up() {
	local node name
	for node in $(all_node_names); do
		name=mark-$SRANDOM
		put "{apiVersion: v1, kind: Pod,
  metadata: {name: $name, namespace: shop-outside, labels: {app: mark}},
  spec: {nodeName: $node, containers: [{name: none, image: none, imagePullPolicy: Never}]}}"
	done
	wait_for 300 "the kubelets" k -n shop-outside wait pods -l app=mark --for condition=Initialized
	delete pods -n shop-outside -l app=mark
}

# applications_settle [VERSION]: waits until that version (v1) is rolled out, and works.
applications_settle() {
	wait_for 400 "the rollouts" k -n shop rollout status deployment/web statefulset/db
	wait_for 300 "the applications" applications_work "${1:-v1}"
}

# applications_roll_out VERSION: an ordinary update of the web servers and the database.
applications_roll_out() {
	wait_for 60 "the update" k -n shop set env deployment/web statefulset/db "VERSION=$1"
	applications_settle "$1"
}

# schedule_invoices SECONDS: the CronJob runs once, at the first full minute after so many seconds.
# If that lies in the past, the controller makes up for the missed run at once.
schedule_invoices() {
	local schedule
	schedule=$(date -u -d "@$((EPOCHSECONDS + $1 + 60))" '+%-M %-H %-d %-m *')
	wait_for 60 "the schedule" k -n shop patch cronjob invoices \
		-p "{\"spec\": {\"schedule\": \"$schedule\"}}"
	wait_for 60 "the last run" k -n shop patch cronjob invoices --subresource status \
		-p "{\"status\": {\"lastScheduleTime\": \"$(date -u -d '1 hour ago' +%FT%TZ)\"}}"
}

# invoices_have_run N: so many times.
invoices_have_run() { [[ $(ledgers | grep -c ' job invoices-') = "$1" ]]; }

applications_judge() {
	local nodes until
	mapfile -t nodes < <(all_node_names)
	until=$(ledger_time)
	ledgers >"$WORK/ledgers" || return 2
	e2e/applications/judge "$WATCHED_SINCE" "$until" "${nodes[@]}" <"$WORK/ledgers"
}
