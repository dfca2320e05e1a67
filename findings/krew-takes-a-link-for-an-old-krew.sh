#!/bin/bash
# krew 0.5.0: one link of somebody else's in its bin folder, and no plugin installed: every command is refused.
#
# Expected: what krew has not put into $KREW_ROOT/bin is nothing to it.
# Seen: with links there and no receipts, krew takes the folder for one of krew 0.2 and says "This version of Krew is
# not supported anymore", also for `install`.  It happens to anyone who puts a completion link beside a plugin and then
# uninstalls that plugin, if it was the last.
#
# Needs Go.  Installs sigs.k8s.io/krew 0.5.0 in a temporary directory.
set -euo pipefail
work=$(mktemp -d)
trap 'chmod -R u+w "$work"; rm -rf "$work"' EXIT
cd "$work"
go mod init finding 2>/dev/null
go get sigs.k8s.io/krew/cmd/krew@v0.5.0 2>/dev/null
go build -o . sigs.k8s.io/krew/cmd/krew
export KREW_ROOT=$work/root

mkdir -p root/bin
./krew version >out 2>&1 || { echo "CHANGED: refused without a link"; exit 1; }
ln -s /bin/true root/bin/kubectl_complete-mine
if ./krew version >out 2>&1; then echo "CHANGED: a link does no harm"; exit 1; fi
grep 'not supported' out
rm root/bin/kubectl_complete-mine
./krew version >/dev/null 2>&1
echo "as described"
