#!/bin/sh
# set_server URL: points this worker's kubelet at the API there.  Its pods run on.
set -e
file=/etc/kubernetes/kubelet.conf
cp -p $file $file.new
sed "s|server: .*|server: $1|" $file >$file.new
sync $file.new
mv -T $file.new $file
sync ${file%/*}
systemctl restart kubelet
