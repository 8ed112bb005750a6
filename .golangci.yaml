# `make lint` uses this, and keeps the findings in files that were added after release d6d7fa9.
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
