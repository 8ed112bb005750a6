name: ci
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true
jobs:
  linux:
    strategy:
      fail-fast: false
      matrix:
        group: [checks, simulations, race, browser, tests]   # all those of a landing
    runs-on: ubuntu-24.04   # pinned, since the findings of shellcheck differ by version
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0   # the checks build earlier releases
      - uses: actions/setup-go@v6
        with:
          go-version: "1.26"
      # Some tests make network namespaces without root, which Ubuntu's AppArmor rules may forbid.
      - run: sudo sysctl --ignore --write kernel.apparmor_restrict_unprivileged_userns=0
      - run: bash .ci/run ${{ matrix.group }}
        env:
          CI_KEEP_GOING: "1"
          HEARSAY_EVIDENCE: ${{ runner.temp }}/evidence
      # The links, logs and traces of each container test that has failed.
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: evidence-${{ matrix.group }}
          path: ${{ runner.temp }}/evidence
          if-no-files-found: ignore
