# The driver of s3:// against Ceph's radosgw, which checks signatures, and against a server that
# misbehaves.  The cases are in programs/s3/test_store_s3.c.
# needs: root

load lib/test

# start_faulty VARIABLE SCHEME [CERTIFICATE KEY]: exports its URL as VARIABLE.
start_faulty() {
	background "$WORK/$1" python3 e2e/servers/s3_faults.py "${@:3}"
	wait_for 30 "the server's port" grep -qx '[0-9]\+' "$WORK/$1"
	export "$1=$2://127.0.0.1:$(<"$WORK/$1")"
}

setup() {
	defer e2e/servers/ceph down "$WORK/ceph"
	T_REAL=$(e2e/servers/ceph "$WORK/ceph" </dev/null 3>&-)
	export T_REAL T_CA=$WORK/ca.pem
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=test \
		-addext subjectAltName=IP:127.0.0.1 -keyout "$WORK/key.pem" -out "$T_CA"
	start_faulty T_FAULTS http
	start_faulty T_FAULTS_TLS https "$T_CA" "$WORK/key.pem"
	unset all_proxy ALL_PROXY
}

# test_store_s3 FLAVOUR
test_store_s3() {
	need_built "$1/test/e2e/programs/s3/test_store_s3"
	HOME=$WORK timeout 600 "$BUILD/$1/test/e2e/programs/s3/test_store_s3" </dev/null 3>&-
}

@test "an S3 store keeps whole objects or none" {
	test_store_s3 asan
}

# bats test_tags=long
@test "the threads of an upload to S3 have no data race" {
	test_store_s3 tsan
}
