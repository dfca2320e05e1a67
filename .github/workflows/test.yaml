name: test

on:
  push:
    branches: ["**"]
  pull_request:
  workflow_call:

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    # The tests want root on Debian 12, and Go.  kind/up starts a docker daemon in this container,
    # and pulls kind's own node image.
    container:
      image: golang:1.26-bookworm
      options: --privileged --cgroupns=host --init
    env: # the checkout belongs to another user
      GIT_CONFIG_COUNT: 1
      GIT_CONFIG_KEY_0: safe.directory
      GIT_CONFIG_VALUE_0: "*"
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/cache@v5
        with:
          path: |
            ~/.cache/kubectl-etcd-backup/azurite-*
            ~/.cache/kubectl-etcd-backup/ccache
            ~/.cache/kubectl-etcd-backup/etcd-*
            ~/.cache/kubectl-etcd-backup/kind-*
            ~/.cache/kubectl-etcd-backup/krew-*
          key: test-${{ github.sha }}
          restore-keys: test-
      - run: make check-workflows
      - run: .ci/run
      - if: failure()
        uses: actions/upload-artifact@v6
        with:
          name: test-logs
          path: build/test-logs
