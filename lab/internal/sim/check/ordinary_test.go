package check

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"hearsay/internal/testkit"
	"hearsay/lab/internal/sim/armed"
)

func TestAnOrdinaryScheduleIsItsText(t *testing.T) {
	for seed := uint64(1); seed <= testkit.Seeds(100, 2000); seed++ {
		made := MakeOrdinary(seed, 2, 8)
		parsed, err := Parse(made.String())
		if err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		if seed <= 3 && parsed.Run(Options{}).Digest != made.Run(Options{}).Digest {
			t.Errorf("seed %d runs differently from its text", seed)
		}
	}
}

func TestAnOrdinaryScheduleCannotLeaveThePromise(t *testing.T) {
	for lines, want := range map[string]string{
		"retain 1m\n1s end":        `leave out "retain"`,
		"keeps 1 64KiB/1m\n1s end": `"keeps"`,
		"0s clock 1 3h\n1s end":    "has only the steps",
		"8d end":                   "within the retention",
	} {
		_, err := Parse("peers 2\nordinary yes\n" + lines)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: the error is %v, want %q", lines, err, want)
		}
	}
}

func TestTheStepsOfOrdinarySchedulesNeedOne(t *testing.T) {
	_, err := Parse("peers 2\n0s get 1\n1s end")
	if err == nil || !strings.Contains(err.Error(), "ordinary yes") {
		t.Errorf("the error is %v", err)
	}
}

func TestAMachineIsRetiredOnlyIfItHasHandedOver(t *testing.T) {
	for started, want := range map[string]bool{"1": false, "1,2": true} {
		account := accountOf(t, `peers 2
			ordinary yes
			0s start `+started+`
			3s read 1 reader 1
			4s order 1 count 4 every 5ms copies 1
			5s retire 1 wait 5s
			15s remove 1
			16s replace 1
			20s dump 1
			30s end`)
		for _, line := range []string{"is retired", "peer-2    has reader-1", "removes peer-1"} {
			if strings.Contains(account, line) != want {
				t.Errorf("with the peers %s, the account has %q: %v", started, line, !want)
			}
		}
		if !strings.Contains(account, "history with 4 messages") {
			t.Errorf("with the peers %s, the history is incomplete:\n%s", started, account)
		}
	}
}

// Each of these schedules once broke a rule, or gave a false alarm.
func TestKeptOrdinarySchedulesPassWithoutAWarning(t *testing.T) {
	files, err := filepath.Glob("testdata/ordinary/*.txt")
	if err != nil || len(files) == 0 {
		t.Fatalf("there are no schedules: %v", err)
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		s, err := Parse(string(text))
		if err != nil {
			t.Fatalf("%s: %v", file, err)
		}
		o := s.Run(Options{})
		if warned := o.World.Armed[armed.FalseAlarm].Armed > 0; warned || o.Violation != nil {
			t.Errorf("%s: the violation is %v, and a warning is %v", file, o.Violation, warned)
		}
	}
}

// The oracle cannot demand this, because users do not see whether a link came up.
func TestAStoppedMachineThatReturnsAndVanishesIsMissing(t *testing.T) {
	text, err := os.ReadFile("testdata/ordinary/returns_and_vanishes_before_its_record.txt")
	if err != nil {
		t.Fatal(err)
	}
	if account := accountOf(t, string(text)); !strings.Contains(account, `incomplete: "unreached"`) {
		t.Errorf("the read succeeds:\n%s", account)
	}
}

// Peer 2 cannot place the reader's position, so the reader expects messages of any age. The downtime of peer 1 has moved the
// dates of its evicted messages past the reader's start, although they are older.
func TestHeldMessagesFromBeforeAReaderAreNoKnownLoss(t *testing.T) {
	account := accountOf(t, `peers 2
		ordinary yes
		keeps 1 1MiB/168h0m0s
		0s start 1
		1s send 1 count 80 every 50ms size 16KiB
		21s stop 1
		22s start 2
		22s read 2 reader 1
		22s blackout 2
		23s start 2
		6m end`)
	if !strings.Contains(account, "warns reader-1: gone") || strings.Contains(account, "known loss") {
		t.Errorf("the reader must get a gap, and no count:\n%s", account)
	}
}
