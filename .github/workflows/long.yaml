# Everything that is too slow for each push.  `make test-all` is split into four parts.
name: long

on:
  schedule:
    - cron: "17 2 * * 6"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  long:
    name: make ${{ matrix.make }}
    strategy:
      fail-fast: false
      matrix:
        make:
          - test-all PART=1/4
          - test-all PART=2/4
          - test-all PART=3/4
          - test-all PART=4/4
          - robustness
          - chaos SEED=${{ github.run_number }} ROUNDS=1-25
          - chaos SEED=${{ github.run_number }} ROUNDS=26-50
          - chaos SEED=${{ github.run_number }} ROUNDS=26 CONTROL_PLANES=1
          - chaos SEED=${{ github.run_number }} ROUNDS=5 DATA_MIB=500
    runs-on: ubuntu-24.04
    timeout-minutes: 350 # GitHub allows 360
    container: # as in test.yaml
      image: golang:1.26-bookworm
      options: --privileged --cgroupns=host --init
    env:
      KUBERNETES_VERSION: latest
      GIT_CONFIG_COUNT: 1
      GIT_CONFIG_KEY_0: safe.directory
      GIT_CONFIG_VALUE_0: "*"
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/cache/restore@v5
        with:
          path: |
            ~/.cache/kubectl-etcd-backup/azurite-*
            ~/.cache/kubectl-etcd-backup/ccache
            ~/.cache/kubectl-etcd-backup/etcd-*
            ~/.cache/kubectl-etcd-backup/kind-*
            ~/.cache/kubectl-etcd-backup/krew-*
          key: test-${{ github.sha }}
          restore-keys: test-
      # A test that hangs fails after five and a half hours, so that its log is still uploaded.
      - run: TEST_ENDS=$(($(date +%s) + 330 * 60)) make ${{ matrix.make }}
      - if: always()
        uses: actions/upload-artifact@v6
        with:
          name: logs-${{ strategy.job-index }}
          if-no-files-found: ignore
          path: |
            build/test-logs
            build/chaos
