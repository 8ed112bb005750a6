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
env:
  HEARSAY_OFFLINE: "0"   # If an image cannot be pulled, the checks fail, and build no stand-in.
jobs:
  # The README's test command, on the images that the Dockerfiles build. It needs nothing else from this file.
  integration:
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-24.04, ubuntu-26.04]   # The second has Docker 29.
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    env:   # The tests find the images by this tag. Without it, they make their own from programs that they compile.
      HEARSAY_TEST_IMAGE_TAG: ci
      PEER_IMAGE: hearsay-test-peer:ci
      LAB_IMAGE: hearsay-test-lab:ci
      SLOW: "1"   # The slow stories run on these images too.
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-go@v6
        with:
          go-version: "1.26"
      - run: docker compose build
      - run: go test -count=1 ./integration
        env:
          HEARSAY_EVIDENCE: ${{ runner.temp }}/evidence
      # The links, logs and traces of each test that has failed.
      - if: failure()
        uses: actions/upload-artifact@v6
        with:
          name: evidence-integration-${{ matrix.os }}
          path: ${{ runner.temp }}/evidence
          if-no-files-found: ignore
  linux:
    strategy:
      fail-fast: false
      matrix:
        group: [checks, simulations, race, browser, tests, models, programs, releases, containers, scenarios]   # all those of a landing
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
        uses: actions/upload-artifact@v6
        with:
          name: evidence-${{ matrix.group }}
          path: ${{ runner.temp }}/evidence
          if-no-files-found: ignore
