#!/bin/sh
# relay_fetch CERT KEY TRUSTED HOST PORT COMMAND... FILE: feeds the command with what relay_offer
# offers there.  TRUSTED is that host's certificate, as text.  The command writes FILE, which is
# empty.  Gives up if FILE stays empty for 4 seconds, or later does not grow for 30.
cert=$1 key=$2 trusted=$3 host=$4 port=$5
shift 5
for file; do :; done
trap 'pkill -P $$; rm -f "$file.trusted"' EXIT
trap 'exit 1' HUP PIPE TERM
printf '%s\n' "$trusted" >"$file.trusted" || exit
job='' had=0 ticks=20
while [ $((ticks -= 1)) -ge 0 ]; do
	if ! kill -0 "$job"; then
		[ ! -s "$file" ] || break
		# The server may not listen yet.
		printf 'GET /%s HTTP/1.0\r\n\r\n' "$port" |
			openssl s_client -quiet -connect "$host:$port" -cert "$cert" -key "$key" \
				-CAfile "$file.trusted" -no-CApath -partial_chain -verify 9 -verify_return_error |
			"$@" &
		job=$!
	fi >/dev/null 2>&1
	sleep 0.2
	has=$(stat -c %s "$file") || exit
	[ "$has" = "$had" ] || had=$has ticks=150
done
[ "$ticks" -ge 0 ] && wait "$job" && exit
echo "$had bytes came from $host:$port" >&2
exit 1
