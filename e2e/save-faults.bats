# Faults in the middle of a save.  Nothing half-written may stay, and no secret may show.
# bats file_tags=short

load lib/test
load servers/node

STORE=$WORK/store
MIDDLE=2000000 # bytes

setup_file() {
	export RECIPIENT AWS_ENDPOINT_URL_S3 AWS_REGION=us-east-1 AWS_ACCESS_KEY_ID=AKTEST
	export AWS_SECRET_ACCESS_KEY=secret-$SRANDOM$SRANDOM AWS_SESSION_TOKEN=token-$SRANDOM$SRANDOM
	export CANARY=value-$SRANDOM$SRANDOM
	node_start
	node_with_keys
	etcd_fill 4
	etcdctl put /registry/secrets/default/canary "$CANARY"
	RECIPIENT=$(plugin keygen "$SHARED/key")
	# this server misbehaves by the name of the bucket
	background "$SHARED/s3.log" python3 e2e/servers/s3_faults.py
	wait_for 30 "the S3 server" test -s "$SHARED/s3.log"
	AWS_ENDPOINT_URL_S3=http://127.0.0.1:$(head -n 1 "$SHARED/s3.log")
}

save() { on_node save --encrypt-to "$RECIPIENT" --to "$@"; }

# hanging_save: starts a save, and waits until it hangs with a part of its file in $STORE.
hanging_save() {
	node_door $MIDDLE hang
	background "$WORK/log" env --default-signal=INT "$PLUGIN" save --nodes cp-1=127.0.0.1 \
		--ssh-port "$DOOR" --to "$STORE" --plaintext --compress none
	wait_for 60 "the save to hang" grep -q reached "$WORK/door.log"
	wait_for 60 "its file" compgen -G "$STORE/.*.part-*"
}

assert_nothing_stored() {
	assert grep -q reached "$WORK/door.log"
	assert_equal "$(ls -A "$STORE")" ''
}

@test "when the node's connection is cut, nothing stays in a directory" {
	node_door $MIDDLE cut
	run -1 save "$STORE" --ssh-port "$DOOR"
	assert_line --regexp '^error: cp-1: '
	assert_nothing_stored
}

@test "when the node's connection hangs, --timeout ends the save, and nothing stays over SFTP" {
	node_door $MIDDLE hang
	run -1 save "sftp://root@127.0.0.1:$SSH_PORT$STORE" --ssh-port "$DOOR" --timeout 10s
	assert_line --regexp '^error: cp-1: .*no answer in time'
	assert_nothing_stored
}

@test "when the connection to an SFTP store is cut, nothing stays there" {
	node_door $MIDDLE cut
	run -1 save "sftp://root@127.0.0.1:$DOOR$STORE"
	assert_line --regexp '^error: .*sftp://'
	assert_nothing_stored
}

@test "--direct does not send the snapshot through SSH" {
	node_door $MIDDLE cut
	run -0 save "$STORE" --ssh-port "$DOOR" --direct
}

@test "Ctrl-C leaves nothing" {
	hanging_save
	kill -INT "$PID"
	await "$PID" "$WORK/log"
	assert_failure 130
	assert_nothing_stored
}

@test "what kill -9 leaves is not listed, and a save removes it only after a day" {
	local part
	hanging_save
	end_process "$PID"
	part=$(ls -d "$STORE"/.*.part-*)
	run -0 --separate-stderr plugin list --from "$STORE" -o name
	refute_output
	save "$STORE"
	touch -c -d '25 hours ago' "$part"
	assert [ -e "$part" ]
	sleep 1 # snapshots are named by the second
	save "$STORE"
	assert [ ! -e "$part" ]
}

@test "a full disk is named, and nothing stays on it" {
	mkdir "$STORE"
	mount -t tmpfs -o size=$MIDDLE,mode=700 tmpfs "$STORE"
	defer umount "$STORE"
	run -1 save "$STORE"
	assert_line --regexp '^error: .*No space left'
	assert_equal "$(ls -A "$STORE")" ''
}

@test "standard output takes a whole snapshot; when it is closed, that is an error" {
	on_node save - >"$WORK/piped.db"
	run -0 plugin verify "$WORK/piped.db"
	run -1 sh -c '"$0" save - --nodes cp-1=127.0.0.1 >&-' "$PLUGIN"
}

@test "save --prune discards what the store has changed: the snapshot, or only the keys" {
	run -6 on_node save --to s3://rot/prod --plaintext --compress none --prune --keep-last 1
	run -0 --separate-stderr plugin list --from s3://rot/prod -o name
	refute_output
	run -6 save s3://rotpki/prod --with-pki --prune --keep-last 1
	assert_line --regexp '^error: .*stored copy.*control plane'
	run -0 --separate-stderr plugin list --from s3://rotpki/prod --check -o name
	assert_count 1 .
}

@test "a snapshot that cannot be read back is kept, and nothing is pruned" {
	run -1 on_node save --to s3://unread/prod --plaintext --prune --keep-last 1
	sleep 1 # snapshots are named by the second
	run -1 on_node save --to s3://unread/prod --plaintext --prune --keep-last 1
	run -0 --separate-stderr plugin list --from s3://unread/prod -o name
	assert_count 2 .
}

@test "what a failed save cannot remove is named" {
	run -1 save s3://onlyadds/prod
	assert_line --regexp '^error: .*metadata.*403 QuotaExceeded'
	assert_line --regexp '^warning: .*\.db\.zst\.age .*403 AccessDenied'
}

@test "no secret shows in arguments, in messages at any level, or in local files" {
	local on_s3=(--from s3://good/prod --passphrase-file "$WORK/words" -v 9) seen=$WORK/seen
	install -m 600 <(echo "phrase-$SRANDOM$SRANDOM") "$WORK/words"
	mkdir "$seen"
	export TMPDIR=$seen XDG_STATE_HOME=$seen
	background "$seen/ps" sh -c 'while ps axww -o args; do sleep 0.2; done'
	on_node save --to s3://good/prod "${on_s3[@]:2}" &>"$seen/save"
	on_node diff latest --live --names "${on_s3[@]}" &>"$seen/diff"
	assert grep -q 's3: PUT' "$seen/save"
	assert grep -qF "$WORK/words" "$seen/ps"
	printf '%s\n' "$CANARY" "$AWS_SECRET_ACCESS_KEY" "$AWS_SESSION_TOKEN" \
		"$(sed -n 5p "$NODE/user")" "$(sed -n 3p "$NODE/pki/server.key")" >>"$WORK/words"
	run -1 grep -raF -f "$WORK/words" "$seen"
	assert_equal "$(ls -A "$seen")" $'diff\nps\nsave'
}
