# Runs the parts of .ci/run side by side, and govulncheck. A pushed branch or a pull request gets CI's fixed selection.
# Every night, and for the release workflow, it runs all slow tests.
name: CI
on:
  push:
    branches: ["**"]
  pull_request:
  workflow_call:
    inputs:
      full:
        description: Run all slow tests.
        type: boolean
        default: false
  schedule:
    - cron: "17 2 * * *"
permissions:
  contents: read
concurrency:
  group: ci-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        # The timing lane follows the other slow tests, which build its programs.
        part: [lint, quick, race, libraries system timing]
    container:
      image: rust:1-bookworm # .ci/run needs root on Debian, and cargo for the Rust library
      # Tests create network namespaces and containers, and expect that orphaned processes are reaped.
      options: --privileged --init
    steps:
      - uses: actions/checkout@v7.0.1
        with:
          persist-credentials: false
          fetch-depth: 0 # the tests build earlier releases
      - name: Let root use the checkout, which belongs to the runner's user
        run: git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/setup-go@v7.0.0
        with:
          go-version: 1.26.x
          check-latest: true
          cache-dependency-path: "**/go.sum"
      - uses: actions/setup-node@v6
        with:
          node-version: 20
      - run: .ci/run ${{ (inputs.full || github.event_name == 'schedule') && '--full' || '' }} ${{ matrix.part }}

  # Not in .ci/run, because it needs Go's online database, and its result changes with that.
  govulncheck:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-go@v7.0.0
        with:
          go-version: 1.26.x
          check-latest: true
          cache: false
      - run: go run golang.org/x/vuln/cmd/govulncheck@v1.11.0 ./...
