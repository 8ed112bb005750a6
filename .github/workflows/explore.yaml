# These jobs draw fresh seeds. A failure is a find, and need not be a regression.
name: explore
on:
  schedule:
    - cron: "17 4 * * *"
  workflow_dispatch:
permissions:
  contents: read
env:
  HEARSAY_OFFLINE: "0"   # If an image cannot be pulled, the checks fail, and build no stand-in.
jobs:
  linux:
    strategy:
      fail-fast: false
      matrix:
        target: [explore, search, nemesis]
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-go@v6
        with:
          go-version: "1.26"
      # Some tests make network namespaces without root, which Ubuntu's AppArmor rules may forbid.
      - run: sudo sysctl --ignore --write kernel.apparmor_restrict_unprivileged_userns=0
      # Without CI, a test skips itself if it lacks a tool that only .ci/run installs.
      - run: env -u CI make ${{ matrix.target }} FOR=30m KEEP="$RUNNER_TEMP/finds"
      - if: failure() && matrix.target == 'explore'
        uses: actions/upload-artifact@v6
        with:
          name: finds
          path: ${{ runner.temp }}/finds
