#!/usr/bin/env bash
# Measures all figures of README.md. Run it on an idle machine, with TMPDIR on a real disk.
# It needs Linux, Docker, and Debian's package mosquitto.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")"

printf '## A site\n\n'
go run ./site

printf '\n## Senders that wait\n\n'
go test ./loopback -run '^$' -bench Acknowledged -benchtime 9x

printf '\n## A partition\n\n'
go run . hearsay jetstream nats 60s
