#!/usr/bin/env bash
# Measures all figures of docs/benchmarks.md and README.md: figures.sh [SECTION...]. Without a section it measures all.
#
# Run it as root on an idle Linux machine with 16 GiB of memory, and with TMPDIR on a real disk. It needs Docker, a C compiler,
# and Debian's packages iptables, mosquitto, python3, libzmq3-dev, cyclonedds-dev and cyclonedds-tools.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")"

# These sections need the processors to themselves.
busy=(site senders bursts full-logs latency memory large-log mqtt groups bridges tracing simulation)
# These mostly wait, so they run at the same time.
waiting=(faults flash conformance at-rest)

# The programs are built as `make` builds them. With CI set, a benchmark that lacks a tool fails, and is not skipped.
export CGO_ENABLED=0 GOFLAGS='-trimpath -buildvcs=false -tags=grpcnotrace' CI=true

# bench FOLDER PATTERN ROUNDS runs the benchmarks of the package in that folder.
bench() { go -C "$1" test -run '^$' -bench "$2" -benchtime "$3x" -timeout 1h; }

measure() {
	case $1 in
	site) go run ./site ;;
	senders) bench loopback Acknowledged 9 ;;
	bursts)
		bench loopback EarlyBurst 11
		LOOPBACK_WITHOUT=tree bench loopback 'Fresh/peers=(6|50)$' 3
		;;
	full-logs) LOOPBACK_WITHOUT=tree bench loopback 'Rate/peers=(6|50)$' 3 ;;
	latency)
		bench loopback 'Latency/peers=(6|50)$' 3
		bench loopback 'Request|Clients|Chatter' 3
		;;
	memory) bench loopback Memory 1 ;;
	large-log) go run ./history -messages 10000000 ;;
	mqtt) bench ../../peer/mqtt 'CPU|FanOut|IdleClients|Filters|Retained' 3 ;;
	groups) go run ./workers ;;
	bridges) bench ../../integration/nemesis 'Bridge(Line|Shops)' 1 ;;
	tracing) bench loopback Traced 3 ;;
	simulation) time "$work/lab" sim --peers 20000 --domains 20 --join --messages 20 --kill 80% ;;
	faults)
		go run . hearsay jetstream nats 60s
		go run . blackout away
		;;
	flash) ../../integration/wear.sh "$work/peer" ;;
	conformance) ./conformance.sh "$work/peer" ;;
	at-rest)
		bench ../../peer MemoryAtRest 1
		bench ../../integration/nemesis BridgeIdle 1
		;;
	esac
}

# report SECTION measures a section under its heading. A failure is noted, so that the other sections still run.
report() {
	local began=$SECONDS code
	printf '\n## %s\n\n' "$1"
	set +e # Inside a condition, bash would not stop the section at its first failure.
	(set -e && measure "$1") 2>&1
	code=$?
	set -e
	[ $code = 0 ] || echo "$1" >>"$work/failed"
	printf '\nThis section took %d s.\n' $((SECONDS - began))
}

sections=("${busy[@]}" "${waiting[@]}")
for section in "$@"; do
	[[ " ${sections[*]} " == *" $section "* ]] && continue
	echo "figures.sh: there is no section '$section'; choose from: ${sections[*]}" >&2
	exit 2
done
[ $# = 0 ] || sections=("$@")

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
go -C ../.. build -ldflags '-s -w' -o "$work" ./peer ./lab
echo "# Commit $(cd ../.. && sh .ci/commit), $(go env GOVERSION), $(nproc) processors"

later=()
for section in "${sections[@]}"; do
	if [[ " ${waiting[*]} " == *" $section "* ]]; then later+=("$section"); else report "$section"; fi
done
for section in "${later[@]}"; do report "$section" >"$work/$section.txt" & done
wait
for section in "${later[@]}"; do cat "$work/$section.txt"; done

printf '\nAll sections took %d minutes.\n' $((SECONDS / 60))
if [ -e "$work/failed" ]; then
	echo "figures.sh: these sections have failed, and their output says why: $(xargs <"$work/failed")" >&2
	exit 1
fi
