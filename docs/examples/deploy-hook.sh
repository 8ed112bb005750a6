#!/bin/sh
# Keeps FOLDER/current pointing at the release that the fleet should run, also on a machine that was off when that changed.
#
#	deploy-hook.sh FOLDER                             on each machine
#	peer send --topic deploy/web --keep 1.4.2         anywhere
set -eu

if [ "${1:-}" != --one ]; then
	DEPLOY_HOOK=$0 DEPLOY_FOLDER=${1:?name the folder that has releases/}
	export DEPLOY_HOOK DEPLOY_FOLDER
	# The dollar sign is escaped on purpose: the shell that runs the command expands the variable.
	exec "${PEER:-hearsay}" listen --wait --topic deploy/web --current --resume "$DEPLOY_FOLDER/position" --exec "sh \"\$DEPLOY_HOOK\" --one"
fi

# From here on it runs once for each message. The payload is anyone's text, so it is checked before it becomes part of a path.
release=$(cat)
case $release in
'' | .* | *[!0-9A-Za-z.-]*)
	echo "ignoring message $HEARSAY_ID, which names no release" >&2
	exit 0 # a retry would not help, and would hold up the later messages
	;;
esac

# A newer value follows, so this one is skipped. Otherwise a mistyped release would hold up its correction for ever.
# Versions compare as texts, byte by byte.
value=$("${PEER:-hearsay}" get --json deploy/web)
newest=$(printf '%s\n' "$value" | sed -n 's/.*"version":"\([^"]*\)".*/\1/p')
if LC_ALL=C expr "v$newest" '>' "v$HEARSAY_VERSION" >/dev/null; then
	echo "skipping $release, which is superseded" >&2
	exit 0
fi

# This fails until the release's files have arrived, and is retried.
test -d "$DEPLOY_FOLDER/releases/$release"
ln -sfn "releases/$release" "$DEPLOY_FOLDER/current"
echo "deployed $release for $HEARSAY_NAME"
