#!/bin/bash
# Measures what a peer and its readers write to the disk: wear.sh PEER_BINARY [SECONDS]. It needs Linux, root and python3.
#
# Each writer has an ext4 file system of its own on a loop device, whose counter of sectors includes the journal. The script
# runs in a network and a mount namespace of its own. All rates are measured at the same time, after a minute to settle.
set -euo pipefail
[ -n "${WEAR_INSIDE:-}" ] || WEAR_INSIDE=1 exec unshare --mount --net bash "$0" "$@"
peer=$(realpath "${1:?name the peer binary}")
seconds=${2:-600}
work=$(mktemp -d)
export XDG_RUNTIME_DIR=$work
writers=(peer idle-reader working-reader)
rates=(0 1/60 5 200) # messages a second
mesh=(--group none --interface lo --http none --quiet)

cleanup() {
	jobs -p | xargs -r kill 2>/dev/null || true
	wait
	for image in "$work"/*.img; do umount "${image%.img}" || true; done
	rm -rf --one-file-system "$work"
}
trap cleanup EXIT
ip link set lo up

# kib prints what was written to the file system at a folder.
kib() { awk '{print int($7 / 2)}' "/sys/block/$(basename "$(findmnt -no SOURCE "$1")")/stat"; }

# new_disk NAME mounts an empty file system at that folder.
new_disk() {
	local folder=$work/$1
	truncate -s 128M "$folder.img"
	mkfs.ext4 -q -b 4096 -E lazy_itable_init=0,lazy_journal_init=0 "$folder.img"
	mkdir "$folder"
	mount -o loop,noatime "$folder.img" "$folder"
}

for i in "${!rates[@]}"; do
	for writer in "${writers[@]}"; do
		new_disk "$writer$i"
	done
	"$peer" "${mesh[@]}" --name "sensor$i" --listen "127.0.0.1:5000$i" --socket "$work/sensor$i" </dev/null 2>/dev/null &
	"$peer" "${mesh[@]}" --name "box$i" --listen "127.0.0.1:5010$i" --join "127.0.0.1:5000$i" --socket "$work/box$i" --data "$work/peer$i/data" </dev/null 2>/dev/null &
	"$peer" listen --wait --socket "$work/box$i" --topic doorbell --resume "$work/idle-reader$i/position" --exec true 2>/dev/null &
	if [ "${rates[i]}" != 200 ]; then # it would not keep up
		"$peer" listen --wait --socket "$work/box$i" --topic sensor --resume "$work/working-reader$i/position" --exec true 2>/dev/null &
	fi
	for name in sensor box; do
		"$peer" listen --wait --socket "$work/$name$i" --timeout 3s >/dev/null 2>&1 || { echo "the peer $name$i does not start" >&2; exit 1; }
	done
	[ "${rates[i]}" != 0 ] || continue
	python3 -uc "
import itertools, time
start = time.monotonic()
for n in itertools.count(1):
    print('21.5 C, 40 percent')
    time.sleep(max(0, start + n / (${rates[i]}) - time.monotonic()))
" > >("$peer" send --socket "$work/sensor$i" --topic sensor --lines >/dev/null 2>&1) &
done

# 100 values every ten seconds, each sent by itself, at a publisher and its neighbor.
settings=("--copies 1" "--copies 0 --sync-every 5m")
for i in "${!settings[@]}"; do
	new_disk "publisher$i"
	new_disk "neighbor$i"
	read -ra flags <<<"${settings[i]}"
	"$peer" "${mesh[@]}" "${flags[@]}" --name "house$i" --listen "127.0.0.1:5020$i" --http "127.0.0.1:707$i" --socket none --data "$work/publisher$i/data" </dev/null 2>/dev/null &
	"$peer" "${mesh[@]}" "${flags[@]}" --name "spare$i" --listen "127.0.0.1:5030$i" --join "127.0.0.1:5020$i" --socket none --data "$work/neighbor$i/data" </dev/null 2>/dev/null &
	python3 -c "
import http.client, itertools, time
time.sleep(10)
peer = http.client.HTTPConnection('127.0.0.1:707$i')
start = time.monotonic()
for n in itertools.count(1):
    peer.request('POST', f'/publish?keep&topic=sensors/room-{n % 100}', '21.5 C, 40 percent')
    answer = peer.getresponse()
    assert answer.read() and answer.status == 200
    time.sleep(max(0, start + n / 10 - time.monotonic()))
" &
done

sleep 75
declare -A before
for image in "$work"/*.img; do before[$image]=$(kib "${image%.img}"); done
sleep "$seconds"
daily() { echo $((($(kib "$work/$1") - ${before[$work/$1.img]}) * 86400 / seconds / 1024)); }
echo "MiB a day, by messages a second: ${writers[*]}"
for i in "${!rates[@]}"; do
	printf '%s:' "${rates[i]}"
	for writer in "${writers[@]}"; do
		[ "$writer${rates[i]}" != working-reader200 ] || continue
		printf ' %d' "$(daily "$writer$i")"
	done
	echo
done
echo "MiB a day, for 100 values every ten seconds: publisher neighbor"
for i in "${!settings[@]}"; do
	echo "${settings[i]}: $(daily "publisher$i") $(daily "neighbor$i")"
done
