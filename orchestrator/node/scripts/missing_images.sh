#!/bin/sh
# missing_images IMAGE...: pulls those that the runtime lacks, and prints those that it still lacks.
# Without crictl and ctr nobody can tell, and it prints nothing.
for i; do
	if command -v crictl; then
		crictl inspecti "$i" || crictl pull "$i"
	elif command -v ctr; then
		ctr -n k8s.io images ls -q | grep -qxF -- "$i" ||
			ctr -n k8s.io images pull --hosts-dir /etc/containerd/certs.d "$i"
	fi >/dev/null 2>&1 || echo "$i"
done
