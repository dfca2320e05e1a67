#!/bin/sh
# set_server URL: points this worker's kubelet at the API there.  Its pods run on.
sed -i "s|server: .*|server: $1|" /etc/kubernetes/kubelet.conf && systemctl restart kubelet
