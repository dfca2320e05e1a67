#!/bin/sh
# relay_offer CERT KEY TRUSTED HOST PORTS COMMAND... FILE: runs the command, and meanwhile offers its
# standard input on each of the ports, for one connection of relay_fetch.  TRUSTED has the
# certificates that may ask, as text.  Readers have 5 seconds to come.  When the command fails, all
# ends at once; when it succeeds, each reader gets one more minute.
cert=$1 key=$2 trusted=$3 host=$4 ports=$5
shift 5
for file; do :; done
umask 077
rm -rf "$file.relay"
mkdir "$file.relay" && cd "$file.relay" || exit
trap 'pkill -P $$; rm -rf "$file.relay"' EXIT
trap 'exit 1' HUP PIPE TERM
printf '%s\n' "$trusted" >trusted && : >copy && : >asked && mkfifo own || exit

# Readers follow a copy, so one that stalls holds up nobody.
exec 3<&0
tee copy <&3 >own &
tee=$! count=0 latest=$(($(date +%s) + 5))
for port in $ports; do
	mkfifo "$port" || exit
	# -partial_chain: trust these very certificates, and not all that their CA has signed.
	# -no-CApath: an openssl before 1.1, which is not fit for this, refuses it and ends.
	openssl s_server -quiet -HTTP -naccept 1 -accept "$host:$port" -cert "$cert" -key "$key" \
		-CAfile trusted -no-CApath -partial_chain -Verify 9 -verify_return_error >/dev/null 2>&1 &
	server=$! count=$((count + 1))
	# This opens when the server does, after a trusted request.
	(
		exec >"$port"
		echo "$server" >>asked
		exec tail -c +1 -f -s 0.1 --pid="$tee" copy
	) >/dev/null 2>&1 &
done
"$@" <own || exit
while [ "$(wc -l <asked)" -lt "$count" ] && [ "$(date +%s)" -lt "$latest" ]; do
	sleep 0.1
done
while read -r server; do
	timeout --foreground 60 tail -f -s 0.05 --pid="$server" /dev/null
done <asked
exit 0
