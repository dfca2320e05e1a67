# With the same kubeconfig, flags and environment, an API server gets the same from us as from the
# real kubectl; or nothing from either.  servers/api_server.py logs what it gets.
# needs: root docker

load lib/test

ASK=$BUILD/asan/test/e2e/programs/kubeconfig/ask
PODS=/api/v1/namespaces/kube-system/pods
ALICE='client-certificate: alice.crt, client-key: alice.key'
CA='certificate-authority: ca.crt'

# certificate NAME [OPENSSL-FLAG...]
certificate() {
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj "/CN=$1" \
		-keyout "$1.key" -out "$1.crt" "${@:2}"
}

setup_file() {
	local signed=(-CA ca.crt -CAkey ca.key -addext basicConstraints=CA:FALSE)
	need_built "${ASK#"$BUILD"/}"
	need_kubernetes
	cd "$SHARED" || return
	certificate ca
	certificate other
	certificate alice "${signed[@]}"
	certificate server "${signed[@]}" -addext subjectAltName=IP:127.0.0.1,DNS:api.test
}

setup() {
	cd "$WORK" || return
	cp "$SHARED"/*.{crt,key} .
	echo from-file >token
	export HOME=$WORK KUBECONFIG=kubeconfig
	background server.log python3 "$ROOT/e2e/servers/api_server.py"
	wait_for 30 "the API server" test -e ports || fail "$(<server.log)"
	read -r HTTP HTTPS BALANCED SLOW PROXY <ports
	SERVER="server: 'https://127.0.0.1:$HTTPS'"
	SECURE="$SERVER, $CA"
	NAMED="server: 'https://api.test:$HTTPS', $CA" # only the proxy can resolve it
	WRAPPER=()
}

# config CLUSTER USER: writes $KUBECONFIG, with these fields.
config() {
	cat >"$KUBECONFIG" <<-E
		apiVersion: v1
		kind: Config
		current-context: c
		contexts: [{name: c, context: {cluster: k, user: u}}]
		clusters: [{name: k, cluster: {$1}}]
		users: [{name: u, user: {$2}}]
	E
}

# ask_both STATUS FLAG...: both end with that status.  $THEIRS and $OURS are what the servers got.
ask_both() {
	: >log
	run "-$1" "${WRAPPER[@]}" "$KUBECTL" "${@:2}" get --raw $PODS </dev/null
	THEIRS=$(<log)
	: >log
	run "-$1" "${WRAPPER[@]}" "$ASK" discover "${@:2}" </dev/null
	OURS=$(<log)
	refute_output --regexp 'Sanitizer|runtime error' # they exit with status 1, too
}

# both_send REGEX [FLAG...]: the servers get the same from both, and it matches.
both_send() {
	ask_both 0 "${@:2}"
	assert_equal "$OURS" "$THEIRS"
	assert_regex "$OURS" "$1"
}

# both_refuse [FLAG...]
both_refuse() {
	ask_both 1 "$@"
	refute_regex "$OURS$THEIRS" $PODS
}

@test "a token, a password and a client certificate are sent as kubectl sends them" {
	config "$SECURE" 'token: stale, tokenFile: token'
	both_send 'Bearer from-file$'
	config "$SECURE" 'username: root, password: secret'
	both_send 'Basic '
	config "$SERVER, certificate-authority-data: $(base64 -w 0 ca.crt)" "token: good,
		client-certificate-data: $(base64 -w 0 alice.crt), client-key: alice.key"
	both_send 'certificate=alice .*Bearer good$'
}

# bats test_tags=long
@test "an OpenID Connect token is sent, and other auth-providers are refused" {
	token=e30.$(printf '{"exp":4102444800}' | base64).x
	config "$SECURE" "auth-provider: {name: oidc, config: {client-id: a, id-token: $token,
		idp-issuer-url: 'https://127.0.0.1:1'}}"
	both_send "Bearer $token"
	config "$SECURE" 'token: good, auth-provider: {name: gcp}'
	both_refuse
}

# bats test_tags=long
@test "fields that are null or empty count as missing" {
	config "$SECURE, certificate-authority-data: null, proxy-url: '', tls-server-name: ''" \
		"token: good, tokenFile: '', exec: null, username: null, as: '', as-groups: null"
	both_send 'Bearer good$'
}

# bats test_tags=long
@test "of several files the first wins, and paths are relative to their own file" {
	mkdir sub
	config "$SECURE" 'token: first'
	KUBECONFIG=sub/second config "$SERVER, certificate-authority: ../ca.crt" 'tokenFile: ../token'
	KUBECONFIG=missing::kubeconfig:sub/second both_send 'Bearer first$'
	KUBECONFIG=sub/second:kubeconfig both_send 'Bearer from-file$'
	both_send 'Bearer from-file$' --kubeconfig sub/second
	both_refuse --context none
}

# bats test_tags=long
@test "a kubeconfig may be JSON, or have aliases and names that look like other values" {
	config "$SECURE" 'token: "a: b #c"'
	sed -i "s/: k,/: 'on',/; s/: u\([,}]\)/: '007'\1/; s/context: {\(.*\)}]/context: \&x {\1}, \
{name: d, context: *x}]/" kubeconfig
	both_send 'Bearer a: b #c$' --context d
	"$KUBECTL" config view --raw -o json >as-json
	KUBECONFIG=as-json both_send 'Bearer a: b #c$'
}

# bats test_tags=long
@test "the server's address may have a path, or no scheme" {
	config "server: 'HTTPS://127.0.0.1:$HTTPS/a/b/', $CA" 'token: good'
	both_send "^https /a/b$PODS"
	config "server: '127.0.0.1:$HTTP', $CA" 'token: good'
	both_send "^http $PODS$"
}

@test "without TLS no token is sent" {
	config "server: 'http://127.0.0.1:$HTTP'" 'token: good'
	both_send "^http $PODS$"
}

@test "a server that the CA does not vouch for gets nothing" {
	config "$SERVER, certificate-authority: other.crt" 'token: good'
	SSL_CERT_FILE=ca.crt both_refuse
	config "$SERVER, certificate-authority: token" 'token: good'
	both_refuse
	config "$SECURE, tls-server-name: other.test" 'token: good'
	both_refuse
	config "$SECURE, tls-server-name: api.test" 'token: good'
	both_send 'Bearer good$'
}

@test "without a CA the system's are asked, unless the kubeconfig skips the check" {
	config "$SERVER" 'token: good'
	both_refuse
	SSL_CERT_FILE=ca.crt both_send 'Bearer good$'
	config "$SERVER, insecure-skip-tls-verify: yes" 'token: good'
	both_send 'Bearer good$'
}

# bats test_tags=long
@test "another user is impersonated as kubectl does it" {
	config "$SECURE" 'token: good, as: admin, as-groups: ["system:masters", "b, c"], as-uid: "7",
		as-user-extra: {scopes: [a, b], "Example.org/x y%": ["ü"]}'
	both_send 'impersonate-extra-scopes=b .*impersonate-user=admin$'
	both_send 'impersonate-group=b, c .*impersonate-user=bob$' --as bob
	both_send 'impersonate-group=y,z impersonate-uid=8' --as-group=x --as-group=y,z --as-uid=8
	config "$SECURE" 'token: good'
	both_refuse --as-group=x
}

@test "a line break in a token is refused" {
	config "$SECURE" 'token: "a\nb"'
	both_refuse
}

@test "in a pod the service account logs in, unless there is a kubeconfig" {
	WRAPPER=(unshare -rm sh -ec 'mount -t tmpfs none /run
		install -Dt /run/secrets/kubernetes.io/serviceaccount ca.crt token; exec "$@"' sh)
	export KUBERNETES_SERVICE_HOST=127.0.0.1 KUBERNETES_SERVICE_PORT=$HTTPS
	KUBECONFIG='' both_send 'Bearer from-file$'
	KUBECONFIG='' both_refuse --context none
	config "$SECURE" 'token: good'
	both_send 'Bearer good$'
}

@test "proxy-url beats the environment, and the proxy sees no token" {
	config "$NAMED, proxy-url: 'http://me:pass@127.0.0.1:$PROXY'" 'token: good'
	NO_PROXY='*' both_send "^proxy CONNECT api.test:$HTTPS Proxy-Authorization:Basic[^ ]*.https "
	config "$NAMED, proxy-url: 'socks5://127.0.0.1:$PROXY'" 'token: good'
	HTTPS_PROXY=http://127.0.0.1:1 both_send "^socks5 api.test:$HTTPS"
	config "$NAMED, proxy-url: 'socks4://127.0.0.1:$PROXY'" 'token: good'
	both_refuse
}

# bats test_tags=long
@test "only HTTPS_PROXY leads to an https server, and never to one on the local machine" {
	config "$NAMED" 'token: good'
	HTTPS_PROXY=127.0.0.1:$PROXY https_proxy=127.0.0.1:1 both_send '^proxy '
	https_proxy=socks5://127.0.0.1:$PROXY both_send '^socks5 '
	ALL_PROXY=127.0.0.1:$PROXY HTTP_PROXY=127.0.0.1:$PROXY both_refuse
	config "$SECURE, tls-server-name: api.test" 'token: good'
	HTTPS_PROXY=127.0.0.1:$PROXY both_send '^https '
}

# bats test_tags=long
@test "NO_PROXY excepts the same names as with kubectl" {
	config "$NAMED" 'token: good'
	for list in '*' test '*.test' "a, API.TEST:$HTTPS ,b"; do
		HTTPS_PROXY=127.0.0.1:$PROXY NO_PROXY=$list both_refuse
	done
	HTTPS_PROXY=127.0.0.1:$PROXY NO_PROXY=est,pi.test,.api.test,api.test:1,x.api.test,127.0.0.1 \
		both_send '^proxy '
}

# credential_plugin STATUS [MODE]: $EXEC names a plugin that logs how it is called, and answers with
# that status, which is a filter of jq.
credential_plugin() {
	local version=client.authentication.k8s.io/v1
	jq -n --rawfile crt alice.crt --rawfile key alice.key \
		"{kind: \"ExecCredential\", apiVersion: \"$version\", status: $1}" >answer
	install /dev/stdin login <<-'E'
		#!/bin/bash
		echo "login ${*@Q} ONE=$ONE $(jq -cS . <<<"$KUBERNETES_EXEC_INFO")" >>log
		[[ ! -t 0 ]] || echo "typed: $(head -n 1)" >>log
		cat answer
	E
	EXEC="exec: {apiVersion: $version, command: ./login, args: ['a b; c', ''],
		env: [{name: ONE, value: '1 2'}], interactiveMode: ${2:-IfAvailable}}"
	export KUBECONFIG=$WORK/kubeconfig
}

@test "a credential plugin is called as by kubectl, and its answer logs in" {
	# shellcheck disable=SC2016 # jq's variables
	credential_plugin '{token: "fresh", clientCertificateData: $crt, clientKeyData: $key}'
	config "$SECURE, tls-server-name: api.test,
		extensions: [{name: client.authentication.k8s.io/exec, extension: {a: [1, x]}}]" \
		"${EXEC%\}}, provideClusterInfo: true}"
	both_send "^login 'a b; c' '' ONE=1 2 .*api.test.*certificate=alice .*Bearer fresh$"
	sed -i 's#k8s.io/v1#&beta1#' kubeconfig answer
	both_send 'v1beta1.*Bearer fresh$'
}

@test "a credential plugin is not called beside a token, nor without TLS" {
	credential_plugin '{token: "fresh"}'
	config "$SECURE" "$EXEC, token: good"
	both_send '^https .*Bearer good$'
	config "server: 'http://127.0.0.1:$HTTP'" "$EXEC"
	both_send "^http $PODS$"
}

@test "after a credential plugin's bad answer nothing is sent" {
	# shellcheck disable=SC2016 # jq's variable
	for answer in null '{clientCertificateData: $crt}'; do
		credential_plugin "$answer"
		config "$SECURE" "$EXEC"
		both_refuse
		assert_regex "$OURS" '^login '
	done
}

# bats test_tags=long
@test "a credential plugin gets the terminal only if it wants one" {
	credential_plugin '{token: "fresh"}' Always
	config "$SECURE" "$EXEC"
	both_refuse
	# shellcheck disable=SC2016 # the inner shell's
	WRAPPER=(bash -c 'script -qec "${*@Q}" /dev/null <<<word' bash)
	both_send 'typed: word'
	config "$SECURE" "${EXEC/Always/Never}"
	both_send '"interactive":false}}.https '
}

@test "a load balancer that leads to a dead node gets a second connection" {
	config "server: 'https://127.0.0.1:$BALANCED', $CA" "$ALICE"
	run -0 "$ASK" discover
	assert_equal "$(<log)" "https $PODS certificate=alice"
}

# bats test_tags=long
@test "a slow handshake is not given up for a second connection, which sends nothing" {
	config "server: 'https://127.0.0.1:$SLOW', $CA" "$ALICE"
	run -0 "$ASK" discover
	assert_equal "$(<log)" "https $PODS certificate=alice"$'\n''the second connection has ended'
}
