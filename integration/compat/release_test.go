//go:build unix

// Package compat_test builds the programs of earlier releases from the repository's history. It checks that today's programs open
// what each of them has stored, and that today's peers work with those of 0.10.0 and later. It needs no Docker.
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

// releases have written data that must open, the oldest first. .ci/lib.sh names them too. A landing checks the last one.
// Release 0.1 (5c728ae) stored only the lab's run folders. The lab's package report tests those with a folder that it wrote.
var releases = []struct {
	commit string
	// stored checks that today's programs open each kind of data that the release writes.
	stored func(t *testing.T, b builds)
	// linked is true if today's peers accept the release as a neighbor, and at the other end of a bridge.
	linked bool
}{
	{"d6d7fa9", withoutDisk, false},                // 0.2
	{"812cfb3", withValuesInTheLog, false},         // 0.3.0
	{"740f801", withValueFiles, false},             // 0.4.0
	{"4df0781a", withIndexes, false},               // 0.5.0
	{"5f24790d", withGroupsAndBridges, false},      // 0.6.0
	{"6c74dd13", withoutBundles, false},            // 0.7.0
	{"06f02c6b", withBundlesAndBridgeNames, false}, // 0.8.0
	{"d1380f84", withBundlesAndBridgeNames, false}, // 0.9.0
	{"4d2d398f", withBundlesAndBridgeNames, true},  // 0.10.0
	{"d4fcce47", withoutFolderIDs, true},           // 0.11.0
	{"e81010a5", withFolderIDsAndPadding, true},    // 0.12.0
}

// steppingStone is release 0.11.0, the last that links with all earlier ones. An older site is upgraded through it.
const steppingStone = "d4fcce47"

// builds are the programs that the checks of one release use.
type builds struct {
	old, stone, current build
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
	var stone build // only the older releases need it
	if nightly.On() {
		stone = compile(t, unpack(t, steppingStone))
	}
	t.Setenv("XDG_RUNTIME_DIR", t.TempDir()) // where peers leave notes
	for i, release := range releases {
		t.Run(release.commit, func(t *testing.T) {
			if i < len(releases)-1 {
				nightly.Only(t)
			}
			b := builds{old: stone, stone: stone, current: current}
			if release.commit != steppingStone {
				b.old = compile(t, unpack(t, release.commit))
			}
			release.stored(t, b)
			if release.linked {
				inOneMesh(t, b)
			} else {
				beside(t, "an upgrade through 0.11.0", func(t *testing.T) { upgradeThroughTheStone(t, b) })
			}
		})
	}
}

// inOneMesh checks what a rolling upgrade needs: peers and commands of the release work with today's.
func inOneMesh(t *testing.T, b builds) {
	old, current := b.old, b.current
	beside(t, "rolling upgrade of an open mesh", func(t *testing.T) { rollingUpgrade(t, old, current, "") })
	beside(t, "rolling upgrade of a keyed mesh", func(t *testing.T) {
		keyFile := newKeyFile(t, old)
		rollingUpgrade(t, old, current, keyFile)
		doctorAmongOldPeers(t, old, current, keyFile)
	})
	b.upgrade(t, "rolling upgrade with data folders and values", rollingUpgradeWithFolders)
	b.upgrade(t, "rolling upgrade with a group, sessions and a bridge", aShopIsUpgradedUnderTraffic)
	b.upgrade(t, "rolling upgrade of values that no log has", valuesOutliveTheLogs)
	b.upgrade(t, "rolling upgrade of both ends of a bridge", bridgeEndsUpgradeInTurn)
	beside(t, "the doctor among old peers", func(t *testing.T) { doctorAmongOldPeers(t, old, current, "") })
	beside(t, "keys cross an old peer", func(t *testing.T) { keysCrossAnOldPeer(t, old) })
	beside(t, "a consumer group", func(t *testing.T) { aGroupOutlivesItsMembersAtAnOldPeer(t, old) })
	b.upgrade(t, "an old peer gets a saved log", anOldPeerGetsASavedLog)
	b.upgrade(t, "members of two releases in one group", membersOfTwoReleasesShareAGroup)
	b.upgrade(t, "a read by time hears from a distant peer", aDistantMachineAnswers)
	b.upgrade(t, "namesakes are upgraded and downgraded", namesakesChangeRelease)
	b.upgrade(t, "an old peer marks a machine that is then renamed", aMarkedMachineIsRenamed)
	b.bothWays(t, "values cross", valuesCross)
	b.bothWays(t, "requests cross", requestsCross)
	b.bothWays(t, "copies cross", copiesCross)
	b.bothWays(t, "named readers cross", namedReadersCross)
	b.bothWays(t, "bundles cross", bundlesCross)
	b.backNightly(t, "MQTT sessions and wills cross", mqttCrossesReleases)
	b.backNightly(t, "a log is copied from the disk", aLogIsCopied)
	t.Run("old commands set and get values", func(t *testing.T) { commandsSetAndGetValues(t, old, current) })
	t.Run("today's commands set and get old values", func(t *testing.T) { commandsSetAndGetValues(t, current, old) })
}

func withoutDisk(t *testing.T, b builds) {
	b.upgrade(t, "scenario files", scenarioFiles)
	b.upgrade(t, "run folders", runFolders)
}

func withDisk(t *testing.T, b builds) {
	withoutDisk(t, b)
	b.upgrade(t, "a data folder opens whole", folderOpensWhole)
	b.upgrade(t, "an upgrade with all peers stopped", upgradeWithAllStopped)
}

func withValuesInTheLog(t *testing.T, b builds) {
	withDisk(t, b)
	b.upgrade(t, "old values move to files of their own", valuesMoveToTheirFiles)
	beside(t, "logs with copies of values", func(t *testing.T) { copiesOfValuesOpen(t, b) })
}

func withValueFiles(t *testing.T, b builds) {
	withDisk(t, b)
	b.upgrade(t, "value files", valueFilesOpen)
	b.upgrade(t, "MQTT sessions and large payloads", mqttStateOpens)
	b.upgrade(t, "the files of readers", readersFilesOpen)
}

func withIndexes(t *testing.T, b builds) {
	withValueFiles(t, b)
	b.upgrade(t, "indexes", indexesAreUsed)
	b.upgrade(t, "the records of named readers", namedReadersOpen)
	b.upgrade(t, "MQTT records of a killed peer", mqttRecordsOpen)
	b.upgrade(t, "run folders of nodes", nodeRunFolders)
}

func withGroupsAndBridges(t *testing.T, b builds) {
	withIndexes(t, b)
	b.upgrade(t, "the records of a group", groupRecordsOpen)
	b.upgrade(t, "the records of a bridge", bridgeRecordsOpen)
	b.upgrade(t, "a bridge moves", aBridgeMovesWithItsPosition)
	b.upgrade(t, "the records of machines", machineRecordsOpen)
	b.upgrade(t, "a replay of nodes", aReplayOpens)
}

func withLettersAndHolds(t *testing.T, b builds) {
	withGroupsAndBridges(t, b)
	b.upgrade(t, "dead letters of a bridge", bridgeLettersOpen)
	b.upgrade(t, "dead letters of a shared subscription", shareLettersOpen)
	b.upgrade(t, "segments with holds", holdsOpen)
	b.upgrade(t, "an added filter of a group", anAddedFilterContinues)
}

func withoutBundles(t *testing.T, b builds) {
	withLettersAndHolds(t, b)
	beside(t, "a folded position", func(t *testing.T) { aRewrittenFoldedPositionOpens(t, b) })
}

func withBundlesAndBridgeNames(t *testing.T, b builds) {
	withLettersAndHolds(t, b)
	b.upgrade(t, "bundles and a position that cites them", bundlesOpen)
	b.upgrade(t, "the name and the far end of a bridge", aNamedBridgeContinues)
}

func withFloors(t *testing.T, b builds) {
	withBundlesAndBridgeNames(t, b)
	b.upgrade(t, "a position with floors", floorsOpen)
	b.upgrade(t, "a machine is renamed at its upgrade", aRenamedFolderOpens)
	b.upgrade(t, "a name resumes from its record", aNameResumes)
}

func withoutFolderIDs(t *testing.T, b builds) {
	withFloors(t, b)
	b.upgrade(t, "the notes of a later release", laterNotesAreHarmless)
}

func withFolderIDsAndPadding(t *testing.T, b builds) {
	withFloors(t, b)
	b.bothWays(t, "a padded segment", aPaddedSegmentOpens)
	b.upgrade(t, "the notes of the boot and of the folder", notesOpen)
	b.upgrade(t, "the records of namesakes", namesakeRecordsOpen)
	b.upgrade(t, "the folder in a reader's record", aNameResumesAtARenamedMachine)
	b.upgrade(t, "the peers that a group has had", aGroupRemembersItsPeers)
}

// beside runs a check beside others, since most of each is waiting. Checks that set variables cannot.
func beside(t *testing.T, name string, check func(t *testing.T)) {
	t.Run(name, func(t *testing.T) {
		t.Parallel()
		check(t)
	})
}

// upgrade runs a check from the release to today.
func (b builds) upgrade(t *testing.T, name string, check func(t *testing.T, old, current build)) {
	beside(t, name, func(t *testing.T) { check(t, b.old, b.current) })
}

// bothWays runs a check of a mixed mesh twice, with the roles of the two releases swapped.
func (b builds) bothWays(t *testing.T, name string, check func(t *testing.T, from, to build)) {
	beside(t, name+" from the release", func(t *testing.T) { check(t, b.old, b.current) })
	beside(t, name+" from today", func(t *testing.T) { check(t, b.current, b.old) })
}

// backNightly is bothWays for a slow check: a landing waits only for the way from the release to today.
func (b builds) backNightly(t *testing.T, name string, check func(t *testing.T, from, to build)) {
	b.bothWays(t, name, func(t *testing.T, from, to build) {
		if from == b.current {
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
