//go:build unix

// Package compat_test builds the programs of earlier releases from the repository's history, and checks that their peers and
// their files work with today's. It needs no Docker.
package compat_test

import (
	"bytes"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"hearsay/internal/nightly"
	"hearsay/internal/testkit"
)

// releases must keep working, the oldest first. .ci/lib.sh names them too. A landing checks the last one.
var releases = []struct {
	commit string
	// run runs the checks that fit this release alone.
	run func(t *testing.T, old, current build)
}{
	{"d6d7fa9", withoutTopicsAndDisk},
	{"812cfb3", withValuesInTheLog},
	{"740f801", withMQTT},
	{"4df0781a", withIndexes},
	{"5f24790d", withGroupsAndBridges},
	{"6c74dd13", withoutBundles},
	{"06f02c6b", withBundlesAndBridgeNames},
	{"d1380f84", withBundlesAndBridgeNames},
	{"4d2d398f", withBundlesAndBridgeNames},
	{"d4fcce47", withFloors},
}

// build is the peer and the lab of one commit.
type build struct {
	source    string
	peer, lab string
}

func TestMain(m *testing.M) {
	// Most of each check is waiting. -parallel overrides this.
	if err := flag.Set("test.parallel", "4"); err != nil {
		panic(err)
	}
	os.Exit(m.Run())
}

func TestEarlierReleasesKeepWorking(t *testing.T) {
	if testing.Short() {
		t.Skip("-short builds no earlier release")
	}
	testkit.Slow(t)
	current := compile(t, filepath.Join("..", ".."))
	t.Setenv("XDG_RUNTIME_DIR", t.TempDir()) // where peers leave notes
	for i, release := range releases {
		t.Run(release.commit, func(t *testing.T) {
			if i < len(releases)-1 {
				nightly.Only(t)
			}
			old := compile(t, unpack(t, release.commit))
			everyRelease(t, old, current)
			release.run(t, old, current)
		})
	}
}

func everyRelease(t *testing.T, old, current build) {
	beside(t, "rolling upgrade of an open mesh", func(t *testing.T) { rollingUpgrade(t, old, current, "") })
	beside(t, "rolling upgrade of a keyed mesh", func(t *testing.T) {
		keyFile := filepath.Join(t.TempDir(), "mesh.key")
		must(t, os.WriteFile(keyFile, output(t, old.peer, "keygen"), 0o600))
		rollingUpgrade(t, old, current, keyFile)
		doctorAmongOldPeers(t, old, current, keyFile)
	})
	beside(t, "the doctor among old peers", func(t *testing.T) { doctorAmongOldPeers(t, old, current, "") })
	beside(t, "an old peer gets a saved log", func(t *testing.T) { anOldPeerGetsASavedLog(t, old, current) })
	beside(t, "scenario files", func(t *testing.T) { scenarioFiles(t, old, current) })
	beside(t, "run folders", func(t *testing.T) { runFolders(t, old, current) })
}

func withoutTopicsAndDisk(t *testing.T, old, current build) {
	beside(t, "transient messages beside an old peer", func(t *testing.T) { transientBesideAnOldPeer(t, old, current) })
	beside(t, "topics cross an old peer", func(t *testing.T) { topicsCrossAnOldPeer(t, old) })
	t.Run("commands and peers of two releases", func(t *testing.T) { commandsFindPeersOfTheOtherRelease(t, old, current) })
	beside(t, "an upgrade turns data folders on", func(t *testing.T) { upgradeTurnsDataOn(t, old, current) })
}

func withValuesInTheLog(t *testing.T, old, current build) {
	withTopicsAndDisk(t, old, current)
	beside(t, "transient messages beside an old peer", func(t *testing.T) { transientBesideAnOldPeer(t, old, current) })
	beside(t, "old values move to files of their own", func(t *testing.T) { valuesMoveToTheirFiles(t, old, current) })
}

func withMQTT(t *testing.T, old, current build) {
	withValueFiles(t, old, current)
	beside(t, "a rollback of a large folder", func(t *testing.T) { aRollbackKeepsTheNewest(t, old, current) })
	beside(t, "values fit an old peer", func(t *testing.T) { valuesFitAnOldPeer(t, old, current) })
	beside(t, "MQTT sessions and wills in one mesh", func(t *testing.T) { mqttCrossesReleases(t, old, current, "$hearsay/session/+") })
	beside(t, "a named reader in a rollback", func(t *testing.T) { aNamedReaderOutlivesARollback(t, old, current) })
	beside(t, "copies", func(t *testing.T) { oldPeersAreNoCopies(t, old, current) })
}

func withIndexes(t *testing.T, old, current build) {
	backNightly(t, "MQTT sessions and wills in one mesh", old, current, func(t *testing.T, dies, survives build) {
		mqttCrossesReleases(t, dies, survives, "$hearsay/client/+/+")
	})
	withValueFiles(t, old, current)
	backNightly(t, "indexes", old, current, indexesAreUsed)
	backNightly(t, "a log is copied from the disk", old, current, aLogIsCopied)
	bothWays(t, "named readers", old, current, namedReadersCross)
	backNightly(t, "MQTT records of a killed peer", old, current, mqttRecordsOpen)
	bothWays(t, "copies", old, current, copiesCross)
	beside(t, "run folders of nodes", func(t *testing.T) { nodeRunFolders(t, old, current) })
}

func withGroupsAndBridges(t *testing.T, old, current build) {
	withIndexes(t, old, current)
	bothWays(t, "the records of a group", old, current, groupRecordsOpen)
	beside(t, "members of two releases in one group", func(t *testing.T) { membersOfTwoReleasesShareAGroup(t, old, current) })
	bothWays(t, "the records of a bridge", old, current, bridgeRecordsOpen)
	beside(t, "a bridge moves", func(t *testing.T) { aBridgeMovesWithItsPosition(t, old, current) })
	bothWays(t, "the records of machines", old, current, machineRecordsOpen)
	beside(t, "a read by time hears from a distant peer", func(t *testing.T) { aDistantMachineAnswers(t, old, current) })
	beside(t, "a replay of nodes", func(t *testing.T) { aReplayOpens(t, old, current) })
}

func withLettersAndHolds(t *testing.T, old, current build) {
	withGroupsAndBridges(t, old, current)
	bothWays(t, "dead letters of a bridge", old, current, bridgeLettersOpen)
	bothWays(t, "dead letters of a shared subscription", old, current, shareLettersOpen)
	bothWays(t, "segments with holds", old, current, holdsOpen)
	bothWays(t, "an added filter of a group", old, current, anAddedFilterContinues)
}

func withBundlesAndBridgeNames(t *testing.T, old, current build) {
	withLettersAndHolds(t, old, current)
	bothWays(t, "bundles and a position that cites them", old, current, bundlesOpen)
	bothWays(t, "the name and the far end of a bridge", old, current, aNamedBridgeContinues)
	beside(t, "today's position with floors", func(t *testing.T) { floorsOpen(t, current, old) })
}

func withFloors(t *testing.T, old, current build) {
	withBundlesAndBridgeNames(t, old, current)
	beside(t, "the release's position with floors", func(t *testing.T) { floorsOpen(t, old, current) })
}

func withoutBundles(t *testing.T, old, current build) {
	withLettersAndHolds(t, old, current)
	beside(t, "a folded position", func(t *testing.T) { aFoldedPositionCrossesReleases(t, old, current) })
	beside(t, "positions in a mixed mesh", func(t *testing.T) { positionsStayPlainBesideAnOldPeer(t, old, current) })
}

func withValueFiles(t *testing.T, old, current build) {
	beside(t, "a consumer group", func(t *testing.T) { aGroupOutlivesItsMembersAtAnOldPeer(t, old) })
	withTopicsAndDisk(t, old, current)
	bothWays(t, "value files", old, current, valueFilesOpen)
	bothWays(t, "MQTT sessions and large payloads", old, current, mqttStateOpens)
	bothWays(t, "the files of readers", old, current, readersFilesOpen)
	bothWays(t, "requests", old, current, requestsCross)
}

func withTopicsAndDisk(t *testing.T, old, current build) {
	beside(t, "upgrade and rollback with data folders and values", func(t *testing.T) { upgradeAndRollBack(t, old, current) })
	beside(t, "keys cross an old peer", func(t *testing.T) { keysCrossAnOldPeer(t, old) })
	beside(t, "an old data folder opens whole", func(t *testing.T) { folderOpensWhole(t, old, current) })
	beside(t, "an old peer opens today's data folder", func(t *testing.T) { folderOpensWhole(t, current, old) })
	beside(t, "upgrade and rollback of values that no log has", func(t *testing.T) { valuesOutliveTheLogs(t, old, current) })
	beside(t, "values cross a new peer between old ones", func(t *testing.T) { valuesCross(t, old, current) })
	beside(t, "values cross an old peer between new ones", func(t *testing.T) { valuesCross(t, current, old) })
	t.Run("old commands set and get values", func(t *testing.T) { commandsSetAndGetValues(t, old, current) })
	t.Run("today's commands set and get old values", func(t *testing.T) { commandsSetAndGetValues(t, current, old) })
}

// beside runs a check beside others, since most of each is waiting. Checks that set variables cannot.
func beside(t *testing.T, name string, check func(t *testing.T)) {
	t.Run(name, func(t *testing.T) {
		t.Parallel()
		check(t)
	})
}

// bothWays runs a check as for an upgrade, and as for a rollback.
func bothWays(t *testing.T, name string, old, current build, check func(t *testing.T, from, to build)) {
	beside(t, name+" from the release", func(t *testing.T) { check(t, old, current) })
	beside(t, name+" from today", func(t *testing.T) { check(t, current, old) })
}

// backNightly is bothWays for a slow check: a landing waits only for the upgrade.
func backNightly(t *testing.T, name string, old, current build, check func(t *testing.T, from, to build)) {
	bothWays(t, name, old, current, func(t *testing.T, from, to build) {
		if from == current {
			nightly.Only(t)
		}
		check(t, from, to)
	})
}

// unpack returns a folder with the files of a commit.
func unpack(t *testing.T, commit string) string {
	dir := t.TempDir()
	archive := filepath.Join(dir, "source.tar")
	said, err := exec.Command("git", "-C", filepath.Join("..", ".."), "archive", "--output", archive, commit).CombinedOutput()
	if err != nil {
		testkit.Missing(t, testkit.History, fmt.Errorf("commit %s: %w: %s", commit, err, bytes.TrimSpace(said)))
	}
	output(t, "tar", "-x", "-f", archive, "-C", dir)
	return dir
}

func compile(t *testing.T, source string) build {
	dir := t.TempDir()
	output(t, "go", "build", "-C", source, "-trimpath", "-buildvcs=false", "-ldflags=-s -w", "-o", dir, "./peer", "./lab")
	return build{source: source, peer: filepath.Join(dir, "peer"), lab: filepath.Join(dir, "lab")}
}

// command runs without the settings that somebody has for their own peers.
func command(program string, args ...string) *exec.Cmd {
	cmd := exec.Command(program, args...)
	cmd.Env = slices.DeleteFunc(os.Environ(), func(s string) bool {
		return strings.HasPrefix(s, "PEER_") || strings.HasPrefix(s, "OTEL_")
	})
	return cmd
}

// output runs a program, which must succeed, and returns its standard output.
func output(t *testing.T, program string, args ...string) []byte {
	t.Helper()
	var complaint bytes.Buffer
	cmd := command(program, args...)
	cmd.Stderr = &complaint
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s%s", cmd, err, out, &complaint)
	}
	return out
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
