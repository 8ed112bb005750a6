# What the scripts in this folder share. Source it: it changes to the top of the repository.
# shellcheck shell=bash disable=SC2034 # the scripts use the variables

cd "$(dirname "${BASH_SOURCE[0]}")/.." || exit

# The releases whose stored data must open, the oldest first. integration/compat names them too. Release 0.1 is 5c728ae.
releases=(
	d6d7fa9    # 0.2
	812cfb3    # 0.3.0
	740f801    # 0.4.0
	4df0781a   # 0.5.0
	5f24790d   # 0.6.0
	6c74dd13   # 0.7.0
	06f02c6b   # 0.8.0
	d1380f84   # 0.9.0
	4d2d398f   # 0.10.0
	d4fcce47   # 0.11.0
	e81010a5   # 0.12.0
)
last_release=${releases[${#releases[@]} - 1]}

# There are two tiers of checks: a landing waits for the first, and `make nightly` runs both.
nightly() { [ "${HEARSAY_NIGHTLY:-}" = 1 ]; }

# The checks come in groups, each of which is a job of the workflows. README.md has their table.
groups=(checks simulations race browser tests models programs releases containers scenarios)
nightly_groups=(platforms wide ordinary large race-others install mutants mutants-others speed wine newcomer clusters)
! nightly || groups+=("${nightly_groups[@]}")

# wanted GROUP... succeeds if one of them is to run. .ci/run passes its arguments on in CI_GROUPS.
wanted() {
	local group
	for group; do
		[[ " ${CI_GROUPS:-${groups[*]}} " != *" $group "* ]] || return 0
	done
	return 1
}

# The linter looks at the files that were added after this commit.
lint_base=d6d7fa9

# Tools are kept here.
cache=${XDG_CACHE_HOME:-$HOME/.cache}/hearsay

die() {
	printf '%s: %s\n' "${0##*/}" "$*" >&2
	exit 1
}

# skip REASON ends a check that cannot run here, with success. .ci/run reads the file in CI_SKIPS for its closing table.
skip() {
	printf '%s: SKIPPED: %s\n' "${0##*/}" "$*"
	[ -z "${CI_SKIPS:-}" ] || echo "SKIPPED: $*" >>"$CI_SKIPS"
	exit 0
}

# need COMMAND...: ends the script with one line that says what to install, if a command is missing.
need() {
	local name
	for name; do
		command -v "$name" >/dev/null && continue
		case $name in
		go) die "there is no go command: install Go 1.26 or later (https://go.dev/dl)" ;;
		docker) die "there is no docker command: install Docker Engine (https://docs.docker.com/engine/install)" ;;
		*) die "there is no $name command: install it (on Debian and Ubuntu: apt-get install $name)" ;;
		esac
	done
}

need_engine() {
	need docker
	docker version >/dev/null 2>&1 ||
		die "no Docker engine answers: start it (systemctl start docker), join the group docker, or set DOCKER_HOST"
}

# need_commit COMMIT: a shallow clone or an unpacked archive has no earlier commits.
need_commit() {
	need git
	git rev-parse --git-dir >/dev/null 2>&1 || die "this check needs the project's history: run it in a git clone"
	git cat-file -e "$1^{commit}" 2>/dev/null || die "this clone lacks commit $1: run 'git fetch --unshallow'"
}

# unpack COMMIT FOLDER
unpack() {
	need_commit "$1"
	mkdir -p "$2"
	git archive "$1" | tar -x -C "$2"
}

is_on() { [[ -n $1 && $1 != 0 && $1 != false ]]; }

# may_install succeeds if the caller lets the checks install packages, Docker's compose plugin and images that are built here.
# No script may set either variable: CI also lets the tests use sudo and make a Swarm (testkit.Allowed).
may_install() { is_on "${HEARSAY_INSTALL:-}" || is_on "${CI:-}"; }

# as_root COMMAND... is only for installing, so call may_install first.
as_root() { if [ "$(id -u)" = 0 ]; then "$@"; else sudo "$@"; fi; }

# lacking PACKAGE... prints what to do about Debian packages that a check may not install.
lacking() { echo "this machine lacks packages: run 'apt-get install --no-install-recommends $*', or set HEARSAY_INSTALL=1 to let the checks do that"; }

# install_packages PACKAGE... installs Debian packages. Without consent it ends the script.
install_packages() {
	command -v apt-get >/dev/null || die "this machine has no apt-get: install the programs of these Debian packages: $*"
	may_install || die "$(lacking "$@")"
	as_root apt-get update -q && as_root apt-get install -q -y --no-install-recommends "$@"
}

# eventually WHAT COMMAND...: waits until the command succeeds, for a minute at most.
eventually() {
	local what=$1 until=$((SECONDS + 60)) output
	shift
	until output=$("$@" 2>&1); do
		[ $SECONDS -lt $until ] || die "not within a minute: $what${output:+: $output}"
		sleep 0.2
	done
}

# prints TEXT COMMAND...: succeeds if the command prints the text, whatever its exit code.
prints() {
	local text=$1 output
	shift
	output=$("$@" 2>&1) || true
	[[ $output == *"$text"* ]] && return
	echo "'$*' printed no '$text', but: $output" >&2
	return 1
}

# as_images_are_built: with these settings all checks share one set of compiled packages. The compiler, the linker and vet collect
# garbage only near a limit, which saves about a quarter of their time. That changes neither their output nor the tests' environment.
# shellcheck disable=SC2089,SC2090 # Go reads the quotes
as_images_are_built() {
	need go
	GOFLAGS="$(go env GOFLAGS) -trimpath '-toolexec=/usr/bin/env GOGC=off GOMEMLIMIT=768MiB'"
	export CGO_ENABLED=0 GOFLAGS
}

# for_system GOOS COMMAND... runs a command that only checks the code for that system. Unoptimized code compiles sooner, but
# for Linux the other checks have compiled it already.
for_system() {
	local unoptimized=" '-gcflags=all=-N -l -dwarf=false'"
	case $1 in
	linux) GOOS=linux "${@:2}" ;;
	darwin) GOOS=darwin GOARCH=arm64 GOFLAGS=$GOFLAGS$unoptimized "${@:2}" ;;
	*) GOOS=$1 GOARCH=amd64 GOFLAGS=$GOFLAGS$unoptimized "${@:2}" ;;
	esac
}

# Simulated worlds of a few megabytes come and go, so tests collect them as seldom as `lab sim check` does.
gogc_of_simulations=400

# These packages start many containers, and need the machine to themselves.
containers='/(integration|lab/internal/fleet/docker|lab/scenarios)$'
