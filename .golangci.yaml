# `make lint` uses this, and keeps the findings in files that were added after the last release.
version: "2"
linters:
  default: standard   # errcheck, govet, ineffassign, staticcheck, unused
issues:
  max-issues-per-linter: 0
  max-same-issues: 0
run:
  allow-serial-runners: true
output:
  show-stats: false
  formats:
    text:
      print-issued-lines: false
      colors: false
