#!/usr/bin/env bash
# Measures all rows of the table in README.md. Run it on an idle machine, with TMPDIR on a real disk.
# It needs Linux, Docker, and Debian's package mosquitto.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")"

printf '## A site\n\n'
go run ./site

printf '\n## Embedded clients\n\n'
LOOPBACK_WITHOUT=tree,nats-cluster go test ./loopback -run '^$' -bench 'Fresh/peers=6$/bytes=100$' -benchtime 5x

printf '\n## A partition\n\n'
go run . hearsay jetstream nats 60s
