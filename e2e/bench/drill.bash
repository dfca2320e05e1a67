# Drills and browses of a snapshot, and how the live API answers meanwhile.  Needs cluster.bash.
# shellcheck disable=SC2154

# the administrator's certificate, for e2e/bench/latency
credentials() {
	local file field
	mkdir -p "$work/client"
	k config view --minify -o 'jsonpath={..server}' >"$work/client/server"
	while read -r file field; do
		k config view --raw --minify -o "jsonpath={..$field-data}" | base64 -d >"$work/client/$file"
	done <<-F
		ca.crt certificate-authority
		client.crt client-certificate
		client.key client-key
	F
}

# latency WORDS COMMAND...: how the live API answers while it runs
latency() {
	local words=$1 probe status=0 count middle p99 failed
	shift
	e2e/bench/latency "$work/client" >"$work/latency" &
	probe=$!
	"$@" || status=$?
	kill $probe
	wait $probe || true
	read -r count middle p99 failed <"$work/latency"
	printf '%-16s live API: %d answers, median %s ms, p99 %s ms, %d failed\n' \
		"$words" "$count" "$middle" "$p99" "$failed"
	echo "$p99" >>"$work/p99-$words"
	return $status
}

# took NAME COMMAND...: its seconds
took() {
	local name=$1 from to
	shift
	from=$(date +%s.%N)
	"$@" >"$work/out" 2>"$work/err" </dev/null || { tail -n 5 "$work/err"; return 1; }
	to=$(date +%s.%N)
	bc <<<"$to - $from" | tee -a "$work/took-$name" | xargs printf '%-16s %6.1f s\n' "$name"
}

# drills LABEL: of that snapshot, and browses, while the live API is looked at
drills() {
	local label=$1 round
	credentials
	settle
	latency "before-$label" sleep 30
	for ((round = 1; round <= ROUNDS; round++)); do
		latency "drill-$label" took "drill-$label" "$PLUGIN" drill "$work/$label.db"
		took "browse-$label" "$PLUGIN" browse "$work/$label.db" -- "$KUBECTL" get ns -o name
	done
	echo "$label, medians: drill $(median took "drill-$label") s," \
		"browse $(median took "browse-$label") s"
	echo "$label: p99 of the live API during a drill, by that before:" \
		"$(ratio "$(median p99 "drill-$label")" "$(median p99 "before-$label")")"
}
