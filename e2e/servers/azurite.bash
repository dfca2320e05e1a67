# Azurite, Microsoft's emulator of Azure Blob, on loopback.  It checks signatures and permissions.
#
# azurite_start makes the container `backups`, and exports:
#   $AZURITE_PORT
#   $AZURE_STORAGE_SAS_URL   a SAS URL of that container, with all that the plugin needs
# needs: npm
# shellcheck disable=SC2154 # lib/test sets $WORK and $CACHE

AZURITE_VERSION=3.35.0
AZURITE=$CACHE/azurite-$AZURITE_VERSION
AZURITE_KEY=key-of-the-account-called-test

# need_azurite: installs it once.  The date pins its dependencies, and none of them runs a script.
need_azurite() (
	mkdir -p "$CACHE" && exec 8>"$AZURITE.lock" && flock 8 || exit
	[[ ! -d $AZURITE ]] || exit 0
	echo "installing: azurite $AZURITE_VERSION, from npm"
	rm -rf "$AZURITE.part"
	npm install --prefix "$AZURITE.part" --cache "$AZURITE.part/cache" --before 2026-06-01 \
		--ignore-scripts --no-audit --no-fund --no-update-notifier --loglevel error \
		"azurite@$AZURITE_VERSION" 3>&- || exit
	rm -rf "$AZURITE.part/cache"
	mv "$AZURITE.part" "$AZURITE"
)

# azurite_sign TEXT: prints its signature for a URL.  TEXT may have \n.
azurite_sign() {
	printf %b "$1" | openssl dgst -sha256 -hmac $AZURITE_KEY -binary | base64 | jq -Rr @uri
}

# container_sas PERMISSIONS [EXPIRY]: prints a SAS URL of the container.  EXPIRY is for `date -d`.
container_sas() {
	local url=http://127.0.0.1:$AZURITE_PORT/test/backups until signature
	until=$(date -u -d "${2:-1 year}" +%FT%TZ)
	signature=$(azurite_sign "$1\n\n$until\n/blob/test/backups\n\n\n\n2020-12-06\nc\n\n\n\n\n\n\n")
	echo "$url?sp=$1&se=$until&sv=2020-12-06&sr=c&sig=$signature"
}

# account_sas: prints a SAS URL of the whole account.
account_sas() {
	local until=2099-01-01T00:00:00Z url=http://127.0.0.1:$AZURITE_PORT/test/ signature
	signature=$(azurite_sign "test\nrwdlc\nb\nco\n\n$until\n\n\n2020-12-06\n\n")
	echo "$url?sv=2020-12-06&ss=b&srt=co&sp=rwdlc&se=$until&sig=$signature"
}

# blobs PREFIX: prints the names that begin so, without our code.
blobs() {
	curl -fsS "$AZURE_STORAGE_SAS_URL&restype=container&comp=list&prefix=$1" |
		{ grep -oP '<Name>\K[^<]*' || true; }
}

# Its data lies in $WORK/azurite.
azurite_start() {
	local account
	need_azurite
	AZURITE_PORT=$(free_port)
	mkdir "$WORK/azurite"
	background "$WORK/azurite.log" env "AZURITE_ACCOUNTS=test:$(printf %s $AZURITE_KEY | base64)" \
		"$AZURITE/node_modules/.bin/azurite-blob" --disableTelemetry --silent \
		--location "$WORK/azurite" --blobHost 127.0.0.1 --blobPort "$AZURITE_PORT"
	wait_for 180 Azurite grep -q listens "$WORK/azurite.log" || fail "$(<"$WORK/azurite.log")"
	account=$(account_sas)
	curl -fsS -X PUT "${account/\?/backups?}&restype=container"
	AZURE_STORAGE_SAS_URL=$(container_sas rcwdl)
	export AZURITE_PORT AZURE_STORAGE_SAS_URL
}
