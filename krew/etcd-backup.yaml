# The manifest for krew.  `make packages` fills in what stands between @ and writes it beside the archives.
apiVersion: krew.googlecontainertools.github.com/v1alpha2
kind: Plugin
metadata:
  name: etcd-backup
spec:
  version: v@VERSION@
  homepage: @HOME@
  shortDescription: Back up and restore the etcd of kubeadm clusters
  description: |
    Takes snapshots of etcd over SSH into a file, a directory, S3, Azure or SFTP, and
    restores all control planes from one at once: also when the API is down, and
    back to what it was if a step fails.
  caveats: |
    You need an SSH key for every control-plane node, as root or as a user with
    sudo -n.
  platforms:
  - selector: {matchLabels: {os: linux, arch: amd64}}
    uri: @HOME@/releases/download/v@VERSION@/kubectl-etcd_backup-linux-amd64.tar.gz
    sha256: @linux-amd64@
    bin: kubectl-etcd_backup
  - selector: {matchLabels: {os: linux, arch: arm64}}
    uri: @HOME@/releases/download/v@VERSION@/kubectl-etcd_backup-linux-arm64.tar.gz
    sha256: @linux-arm64@
    bin: kubectl-etcd_backup
  - selector: {matchLabels: {os: darwin, arch: amd64}}
    uri: @HOME@/releases/download/v@VERSION@/kubectl-etcd_backup-darwin-amd64.tar.gz
    sha256: @darwin-amd64@
    bin: kubectl-etcd_backup
  - selector: {matchLabels: {os: darwin, arch: arm64}}
    uri: @HOME@/releases/download/v@VERSION@/kubectl-etcd_backup-darwin-arm64.tar.gz
    sha256: @darwin-arm64@
    bin: kubectl-etcd_backup
