# Runs make for the other workflows. They have been checked with actionlint, but have never run on GitHub.
name: Make

on:
  workflow_call:
    inputs:
      arguments:
        description: The targets and variables for make.
        type: string
        required: true
      timeout-minutes:
        type: number
        required: true

permissions:
  contents: read

jobs:
  make:
    runs-on: ubuntu-24.04
    # The test script installs its programs, such as Chromium and Firefox ESR, from Debian's packages.
    container:
      image: debian:12
      # The cluster faults need namespaces and new loop devices, and Swift runs in a chroot.
      options: --init --privileged --volume /dev:/dev
    timeout-minutes: ${{ inputs.timeout-minutes }}
    steps:
      - name: Install build tools
        run: |
          apt-get update
          apt-get install -y --no-install-recommends build-essential ca-certificates e2fsprogs git iproute2 maven procps python3-pip python3-venv
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v5
      - uses: actions/setup-go@v6
        with:
          go-version-file: go.mod
          cache-dependency-path: "**/go.sum"
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      - uses: actions/setup-python@v6
        with:
          python-version-file: .python-version
      - run: make ${{ inputs.arguments }}
