# Checks every change and builds a release for each tag, with the make targets that developers use.
#
# NEVER EXECUTED: no step of this file has run on GitHub yet. The make targets have run on Debian 12.
# Remove this paragraph after the first successful run.
name: ci
on:
  push:
    branches: [main]
    tags: ["v*"]
  pull_request:
permissions: {}

jobs:
  lint:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
        with:
          go-version-file: tools/release/go.mod # make verify checks this module too, and it needs the newest Go
      # As root, because make installs missing programs.
      - run: sudo --preserve-env env "PATH=$PATH" make lint verify check-release

  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        include:
          - kubernetes: "1.34"
            go-version: "1.27.x"
          - kubernetes: "1.37"
            go-version-file: tools/release/go.mod # its toolchain builds the releases
    env:
      KUBERNETES_VERSION: ${{ matrix.kubernetes }}
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
          fetch-depth: 0 # the upgrade test builds an earlier commit
      - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
        with:
          go-version: ${{ matrix.go-version }}
          go-version-file: ${{ matrix.go-version-file }}
          check-latest: true # otherwise the runner's cached patch release is used
      # As root, because the tests with a real node need it. With CI set, a skipped test is a failure.
      - run: sudo --preserve-env env "PATH=$PATH" make --keep-going test test-slow test-race test-bash test-settings test-demo

  release:
    if: github.ref_type == 'tag'
    needs: [lint, test]
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    permissions:
      contents: read
      id-token: write # the identity in the provenance
      attestations: write
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
        with:
          go-version-file: go.mod
          cache: false # another job could have changed the cache
      - run: make release
        env:
          VERSION: ${{ github.ref_name }}
          REGISTRY: ${{ vars.REGISTRY }}
          COSIGN_KEY: ${{ secrets.COSIGN_KEY }}
          COSIGN_PASSWORD: ${{ secrets.COSIGN_PASSWORD }}
      - run: make verify-release
      - uses: actions/attest-build-provenance@a2bbfa25375fe432b6a289bc6b6cd05ecd0c4c32 # v4.1.0
        with:
          subject-checksums: bin/release/SHA256SUMS
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: ${{ github.ref_name }}
          path: bin/release
          if-no-files-found: error
