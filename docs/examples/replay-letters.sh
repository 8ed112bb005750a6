#!/bin/sh
# Publishes dead letters again on their original topics. See docs/recipes.md.
#
#	replay-letters.sh FILE
#
# Each letter gets an idempotency key, so a second run at the same peer repeats none.
# The header retry-of has the key of the first message, also in a replay of a replay.
set -eu
letters=${1:?name the file with the dead letters from hearsay listen --json}

rule='def flaw:
	if .headers["dead-id"] | not then "it is no dead letter"
	elif .headers["dead-cut"] then "it is cut short"
	elif .headers["dead-kept"] then "it is a value"
	elif .transient then "it is transient"
	elif .ttl_ms then "it has a time to live"
	else null end;'

jq -r "$rule"'select(flaw)
	| "skipping line \(input_line_number), for \(.headers["dead-topic"] | @json): \(flaw)"' "$letters"

# A skipped letter becomes an empty line, so that the errors of the import name the right line.
jq -r "$rule"'if flaw then "" else {
	topic: .headers["dead-topic"],
	text,
	base64,
	idempotency_key: "replay-\(.id)",
	headers: (.headers
		| {"retry-of": (.["dead-key"] // .["dead-id"])}
		+ with_entries(select(.key | startswith("dead-") | not)))
} | @json end' "$letters" | hearsay send --import
