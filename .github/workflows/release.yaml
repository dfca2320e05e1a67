name: release

on:
  push:
    tags: ["v*"]
  workflow_dispatch: # on a branch, nothing is published

permissions:
  contents: read

jobs:
  test:
    uses: ./.github/workflows/test.yaml

  # No cache: a release is made of nothing that an earlier job has left.
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    container: # as in test.yaml
      image: golang:1.26-bookworm
      options: --privileged --cgroupns=host --init
    env:
      GIT_CONFIG_COUNT: 1
      GIT_CONFIG_KEY_0: safe.directory
      GIT_CONFIG_VALUE_0: "*"
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - run: make packages test-release
        env:
          REGISTRY: ${{ vars.REGISTRY }}
      - uses: actions/upload-artifact@v6
        with:
          name: release
          path: |
            build/release/*etcd*
            build/release/SHA256SUMS

  macos:
    needs: build
    strategy:
      fail-fast: false
      matrix:
        runner: [macos-15, macos-15-intel]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v7
        with:
          name: release
          path: build/release
      - run: make test-archive

  publish:
    if: github.ref_type == 'tag'
    needs: [test, macos]
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      contents: write
      packages: write
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v7
        with:
          name: release
          path: build/release
      - run: make publish
        env:
          TAG: ${{ github.ref_name }}
          GH_TOKEN: ${{ github.token }}
          REGISTRY: ${{ vars.REGISTRY }}

  # The bot only updates a plugin that is in the index.  Its template is the finished manifest.
  krew:
    if: vars.IN_KREW_INDEX == 'true'
    needs: publish
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/download-artifact@v7
        with:
          name: release
      - uses: rajatjindal/krew-release-bot@c970b8a8f6dbc2f2285a26e3ae160903b87002c3 # v0.0.51
        with:
          krew_template_file: etcd-backup.yaml
