name: nightly
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
permissions:
  contents: read
concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true
env:
  HEARSAY_OFFLINE: "0"   # If an image cannot be pulled, the checks fail, and build no stand-in.
jobs:
  linux:
    strategy:
      fail-fast: false
      matrix:
        group: [checks, simulations, race, browser, tests, models, programs, releases, containers, scenarios,   # all those of .ci/run
          platforms, wide, ordinary, large, race-others, install, mutants, mutants-others, speed, wine, newcomer, clusters]
    runs-on: ubuntu-24.04   # pinned, since the findings of shellcheck differ by version
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0   # the checks build earlier releases
      - uses: actions/setup-go@v6
        with:
          go-version: "1.26"
      # Some tests make network namespaces without root, which Ubuntu's AppArmor rules may forbid. A newcomer has those rules.
      - if: matrix.group != 'newcomer'
        run: sudo sysctl --ignore --write kernel.apparmor_restrict_unprivileged_userns=0
      - run: make nightly ONLY=${{ matrix.group }}
        env:
          HEARSAY_EVIDENCE: ${{ runner.temp }}/evidence
      # The links, logs and traces of each container test that has failed.
      - if: failure()
        uses: actions/upload-artifact@v6
        with:
          name: evidence-${{ matrix.group }}
          path: ${{ runner.temp }}/evidence
          if-no-files-found: ignore
  # The tests of a newcomer who has installed Go today. All other jobs use the oldest Go that go.mod allows.
  newest-go:
    runs-on: ubuntu-24.04
    timeout-minutes: 40
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0   # the tests build earlier releases
      - uses: actions/setup-go@v6
        with:
          go-version: stable
          check-latest: true
      - run: sudo sysctl --ignore --write kernel.apparmor_restrict_unprivileged_userns=0
      # Without CI, a test skips itself if it lacks a tool that only .ci/run installs.
      - run: env -u CI make test
  elsewhere:
    strategy:
      fail-fast: false
      matrix:
        os: [macos-latest, windows-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    env:
      RAPID_SEED: "1"   # as in .ci/test
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-go@v6
        with:
          go-version: "1.26"
      - run: go build ./...
      - run: go vet ./...
      # The pure packages behave alike everywhere.
      - run: go test ./internal/core/...
      # The built programs, as .ci/wine runs them.
      - run: go test -v -timeout 15m ./integration/laptop
        env:
          HEARSAY_NIGHTLY: "1"
