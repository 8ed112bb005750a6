# What .ci/speed and .ci/speed-mesh share. They set `rounds` and `against`, and source this file after lib.sh.
# shellcheck shell=bash
: "${rounds:?}" "${against:?}"
as_images_are_built
export LC_ALL=C   # a point in numbers
[[ $rounds =~ ^[1-9][0-9]*$ ]] || die "'$rounds' is not a number of rounds: try 'make speed ROUNDS=9'"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# build PROGRAM builds .ci/PROGRAM with both sources.
build() {
	unpack "$against" "$work/source"
	cp -R ".ci/$1" "$work/source/.ci"
	go build -C "$work/source" -buildvcs=false -o "$work/old" "./.ci/$1"
	go build -buildvcs=false -o "$work/new" "./.ci/$1"
}

# measure TITLE FLAG... runs both in each round, one right after the other, so that a change in the machine's load hits both alike.
measure() {
	local title=$1 round order program
	shift
	rm -f "$work"/*.figures
	for ((round = 0; round < rounds; round++)); do
		# Going first may help or hurt, so they take turns.
		order="old new"
		((round % 2 == 0)) || order="new old"
		for program in $order; do
			${cores:+taskset -c "$cores"} "$work/$program" "$@" >>"$work/$program.figures"
			rm -rf "$work/data"
		done
	done
	printf '\n%-30s %12s %12s %7s   %s\n' "$title" "$against" "working tree" ratio "range of ratios"
}

column() { cut -d ' ' -f "$1" "$work/$2.figures"; }
ratios() { paste <(column "$1" old) <(column "$1" new) | awk '{ print $2 / $1 }' | sort -g; }
median() { sort -g | awk '{ v[NR] = $1 } END { print (v[int((NR + 1) / 2)] + v[int(NR / 2) + 1]) / 2 }'; }

# medians COLUMN NAME FORMAT prints the medians of a figure, and row adds that of its ratios within the rounds.
medians() { printf "  %-28s $3 $3" "$2" "$(column "$1" old | median)" "$(column "$1" new | median)"; }
row() {
	printf '%s %7.2f   %.2f to %.2f\n' "$(medians "$@")" "$(ratios "$1" | median)" "$(ratios "$1" | sed -n 1p)" "$(ratios "$1" | tail -n 1)"
}
