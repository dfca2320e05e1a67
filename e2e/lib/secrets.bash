# Proves on the cluster that a command shows no secret.  Needs lib/cluster.
#
#   plant_secret                   before the snapshot is taken
#   run watched plugin restore ...
#   assert_no_secret FILE...       in what the processes showed, $output, these files, or on a node
# shellcheck disable=SC2154 # lib/test and kind_up set the variables

# plant_secret: a Secret whose value is nowhere else but in $SHARED/canary.
plant_secret() {
	echo "canary$(od -An -tx8 -N8 /dev/urandom | tr -d ' ')" >"$SHARED/canary"
	put_secret planted "$(<"$SHARED/canary")"
	defer delete secret/planted
}

# watched COMMAND...: runs it, and notes in $WORK/watched the arguments and environments of all
# processes meanwhile (the nodes' are the local machine's, too), and the journals, where sudo logs.
watched() {
	local since=$EPOCHSECONDS status=0 watcher
	on_all 'touch /root/before'
	touch "$WORK/watching"
	while [[ -e $WORK/watching ]]; do ps axeww -o args && sleep 0.2; done 3>&- |
		LC_ALL=C awk '!seen[$0]++' >"$WORK/watched" 3>&- &
	watcher=$!
	"$@" || status=$?
	rm "$WORK/watching"
	wait $watcher
	on_all "journalctl -q -o cat --no-pager --since @$since" >>"$WORK/watched"
	return $status
}

# secret_words: prints a line for each: the Secret, the SSH key, the kubeconfig's key.
secret_words() {
	local key
	key=$(k config view --raw -o 'jsonpath={.users[0].user.client-key-data}')
	printf '%s\n' "$(<"$SHARED/canary")" "$(base64 <"$SHARED/canary" | cut -c 1-28)" \
		"$(sed -n 5p "$SSH_KEY")" "$(base64 -d <<<"$key" | sed -n 3p)" "${key:80:60}"
}

# write_words: into $WORK/words.  $WORK/more-secrets may hold more words to look for.
write_words() {
	secret_words >"$WORK/words"
	[[ ! -e $WORK/more-secrets ]] || cat "$WORK/more-secrets" >>"$WORK/words"
	refute grep -Eq '^.{0,20}$' "$WORK/words"
}

# assert_no_secret [FILE|DIR...]
# Each search must find a copy of the words, or it would prove nothing.
assert_no_secret() {
	local words=$WORK/words word found
	for word in 'sudo -n ' COMMAND=/usr/bin/env PATH= kubectl-etcd_backup; do
		grep -qF "$word" "$WORK/watched" || fail "the watch has not seen: $word"
	done
	write_words
	echo "$output${stderr:-}" >>"$WORK/watched"
	found=$(grep -lrF -f "$words" "$WORK/watched" "$@" "$words")
	assert_equal "$found" "$words"
	assert_no_open_secret
}

# assert_no_open_secret: in no file on a node that is younger than the watch, and open to others.
assert_no_open_secret() {
	local words=$WORK/words node found
	write_words
	for node in $(node_names); do
		found=$(docker exec -i "$node" sh -c 'umask 077; cat >/root/words
			install -m 644 /root/words /root/planted
			find /etc /root /run /tmp /var/lib/etcd /var/log /var/tmp -xdev -type f -perm /077 \
				-newer /root/before -exec grep -lF -f /root/words {} + 2>/dev/null
			rm /root/words /root/planted' <"$words")
		assert_equal "$node: $found" "$node: /root/planted"
	done
}
