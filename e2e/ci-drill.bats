# The shell steps of the workflow in docs/ci.md, as they stand there, and with them `make drill`.
# bats file_tags=long

load lib/test
load lib/kind
load lib/blank
load lib/page

PAGE=docs/ci.md

# Prints the lines of every `run: |`.
steps() {
	block 'The workflow' 1 | awk '!/^          / { inside = /^ *run: \|$/; next } inside'
}

start_store() {
	background "$WORK/s3.log" python3 e2e/servers/s3_faults.py
	wait_for 120 "the S3 server" test -s "$WORK/s3.log"
	AWS_ENDPOINT_URL_S3=http://127.0.0.1:$(head -n 1 "$WORK/s3.log")
	export AWS_ENDPOINT_URL_S3 STORE=s3://good/prod
	export AWS_ACCESS_KEY_ID=AKTEST AWS_SECRET_ACCESS_KEY=SKTEST AWS_REGION=us-east-1
}

# In a subshell, so that the job gets neither this cluster's kubeconfig nor its profile.
back_up_cluster() (
	export KUBECONFIG=$WORK/kubeconfig XDG_CONFIG_HOME=$WORK/laptop
	blank_up ci-prod
	kubeadm_init ci-prod
	put_secret kept 'at rest'
	plugin init "$STORE" --nodes "$NODES" --skip schedule,drill --kit "$WORK/kit.txt" --yes
)

@test "the CI job rebuilds a cluster from nothing but its store and its kit" {
	export KIND_CLUSTER=ci-drill
	kind/blank --down
	defer kind/blank --down
	start_store
	back_up_cluster
	kind/blank --down

	steps | sed "s,REPORT=,&$WORK/," >"$WORK/steps"
	RECOVERY_KIT=$(<"$WORK/kit.txt") run -0 \
		env BUILD="${BUILD#"$ROOT"/}" sh -e "$WORK/steps" </dev/null 3>&-
	assert_line 'ok      every Secret can be read'
	assert_line 'ok      a new Deployment gets its pods'
	assert [ -s "$WORK/drill.html" ]
}
