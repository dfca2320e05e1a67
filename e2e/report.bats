# The HTML report of made-up runs in a real browser, and where --report may write.
# needs: chromium

load lib/test

MAKE_REPORT=$BUILD/asan/test/e2e/programs/report/make_report

setup_file() { need_built "${MAKE_REPORT#"$BUILD"/}"; }

# Root has no sandbox; the pages are our own.  Now and then Chromium hangs at its start.
browser() {
	local try
	for try in 1 2 3; do
		HOME=$WORK timeout -k 5 90 chromium --headless --no-sandbox --disable-gpu --no-first-run \
			--disable-{dev-shm-usage,background-networking,component-update} --hide-scrollbars \
			--user-data-dir="$WORK/profile-$try" "$@" 2>>"$WORK/browser.log" 3>&- && return
	done
	fail "$(tail "$WORK/browser.log")"
}

# measure light|dark KIND:MEMBERS...: $WORK/measures gets what data/report-measure.js says of each
# report, 400 and 1280 pixels wide.  They are frames, because no window is narrower than 500.
measure() {
	local report page frames=''
	for report in "${@:2}"; do
		page=$WORK/${report/:/-}.html
		"$MAKE_REPORT" "${report%:*}" "${report#*:}" "$page"
		sed -i '/http-equiv="Content-Security-Policy"/d' "$page" # it forbids all scripts
		echo "<script>$(<e2e/data/report-measure.js)</script>" >>"$page"
		frames+=$(printf "<iframe src='$page' height=1000 width=%d></iframe>" 400 1280)
	done
	cat >"$WORK/frames.html" <<-E
		<!doctype html><meta name="color-scheme" content="light dark"><pre id="said"></pre>
		<script>onmessage = e => said.append("\n" + JSON.stringify(e.data) + "\n")</script>$frames
	E
	browser --blink-settings=preferredColorScheme="$([[ $1 = dark ]] && echo 0 || echo 1)" \
		--window-size=1700,1100 --virtual-time-budget=3000 --dump-dom "file://$WORK/frames.html" \
		>"$WORK/dom"
	grep '^{' "$WORK/dom" | jq -s . >"$WORK/measures"
	assert_json "[.[].width] | length == 2 * ($# - 1) and unique == [400, 1280]" "$WORK/measures"
}

# assert_all FILTER: jq's filter is true for each measure.
assert_all() { assert_equal "$(jq -c ".[] | select($1 | not)" "$WORK/measures")" ''; }

# bats test_tags=long
@test "no report overflows, clips, overlaps, or runs what a node has said" {
	measure light {done,undone,needs-you,rollback,resumed,drill,drill-failed,drill-left}:3 \
		done:1 done:15
	assert_all '.scrollWidth <= .width and .wide + .clipped + .overlaps == [] and .bars > 5'
	assert_all '.images == 0 and (.title | test(" of kind-ha: "))'
	assert_all '.background == "rgb(246, 247, 249)"'
}

# bats test_tags=long
@test "a report is dark if the browser is" {
	measure dark done:3
	assert_all '.background == "rgb(18, 21, 26)"'
}

@test "the page and the JSON document give each step the same time" {
	"$MAKE_REPORT" 'done' 3 "$WORK/report.html"
	"$MAKE_REPORT" 'done' 3 "$WORK/report.json"
	run -0 grep -oP '<span class="second">\K[0-9.]+(?=</span>)' "$WORK/report.html"
	assert_output "$(jq '.steps[].ms / 1000' "$WORK/report.json" | LC_ALL=C xargs printf '%.1f\n')"
}

@test "a report that would overwrite a file stops each command before it starts" {
	echo mine | tee "$WORK/old.html" >"$WORK/half.html.part"
	for command in restore rollback resume; do
		run -1 plugin $command x --yes --report "$WORK/old.html"
		assert_output --partial 'old.html already exists'
	done
	run -1 plugin drill x --local --report "$WORK/half.html"
	assert_output --partial 'half.html.part already exists'
	assert_equal "$(cat "$WORK"/{old.html,half.html.part})" $'mine\nmine'
}
