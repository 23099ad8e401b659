name: ci

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 5 * * 1" # vulnerabilities are also found in code that has not changed
  workflow_call: # from release.yml

permissions:
  contents: read

jobs:
  # Together, the stages are all of .ci/run.
  test:
    if: github.event_name != 'schedule'
    strategy:
      fail-fast: false
      matrix:
        stage: [test, generated check-source, check-processes, e2e-main, test-whole]
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    # .ci/run installs the packages of Debian 12, such as etcd 3.4. Some tests need mounts and network namespaces.
    container:
      image: golang:1.27-bookworm
      options: --privileged --init --shm-size 2g
    env:
      GOCACHE: /tmp/go-build-cache
    steps:
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0 # the tests build the earlier releases
          persist-credentials: false
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: ./.github/actions/runtimes
      - id: go
        run: echo "version=$(go env GOVERSION)" >>"$GITHUB_OUTPUT"
      # This holds the compiled libraries and tools, so it is renewed when they or the compiler's flags can have changed.
      - uses: actions/cache@v5
        with:
          path: |
            /tmp/go-build-cache
            /go/pkg/mod
          key: ${{ matrix.stage }}-${{ steps.go.outputs.version }}-${{ hashFiles('**/go.sum', 'Makefile', 'scripts/*.mk') }}
      - run: go clean -testcache # a test's result can depend on programs that apt has updated since
      - run: .ci/run ${{ matrix.stage }}

  audit:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version: "1.27"
          check-latest: true
      - run: make actionlint govulncheck
