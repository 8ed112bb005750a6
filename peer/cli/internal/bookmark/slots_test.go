package bookmark

import (
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

type fixedPosition string

func (p fixedPosition) Position() string { return string(p) }

func TestWhatACrashLeavesOfStandardOutput(t *testing.T) {
	const synced, live = "a: 1\n", "a: 2\na: 2\n"
	for name, test := range map[string]struct {
		output   string // after the crash
		badSlots []int64
		position string
		repeats  int // how often "a: 2" is not printed again
		left     string
	}{
		"a kill":                        {output: synced + live, position: "live", left: synced + live},
		"a kill within a write":         {output: synced + live + "a: 2\na: ", position: "live", repeats: 1, left: synced + live + "a: 2\n"},
		"lines are lost":                {output: synced + "a: 2\n", position: "synced", repeats: 1, left: synced + "a: 2\n"},
		"lines are zeros":               {output: synced + strings.Repeat("\x00", len(live)), position: "synced", left: synced},
		"the live position is lost":     {output: synced + live, badSlots: []int64{liveSlot}, position: "synced", repeats: 2, left: synced + live},
		"another file is left alone":    {output: "b: 1\na: 2\nb: 333333", position: "live", left: "b: 1\na: 2\nb: 333333"},
		"the file was rotated":          {position: "live"},
		"all slots are damaged, or new": {output: synced, badSlots: []int64{0, 1, liveSlot}, left: synced},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			out, err := os.OpenFile(filepath.Join(dir, "out"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
			must(t, err)
			defer func() { must(t, out.Close()) }()
			log := slog.New(slog.DiscardHandler)
			p := OpenSlots(dir, out, false, log)
			if p.output.reader == nil {
				t.Skip("standard output cannot be read again on this system")
			}
			must(t, p.Print([]byte(synced), fixedPosition("synced")))
			p.sync()
			p.syncing.Lock() // the crash comes before the next sync
			defer p.Close()
			defer p.syncing.Unlock()
			must(t, p.Print([]byte(live), fixedPosition("live")))
			must(t, os.WriteFile(out.Name(), []byte(test.output), 0o600))
			for _, slot := range test.badSlots {
				_, err := p.file.WriteAt([]byte("9"), slot*slotSize+2)
				must(t, err)
			}

			next := OpenSlots(dir, out, false, log)
			defer next.Close()
			repeats := 0
			for next.PrintedBefore([]byte("a: 2\n"), time.Time{}) {
				repeats++
			}
			left, err := os.ReadFile(out.Name())
			must(t, err)
			if next.found.position != test.position || next.damaged != (test.position == "") || repeats != test.repeats || string(left) != test.left {
				t.Errorf("it goes on at %q (damaged: %v), skips %d lines, and leaves %q", next.found.position, next.damaged, repeats, left)
			}
		})
	}
}

func TestThePositionOfAnEarlierReleaseIsRead(t *testing.T) {
	p := OpenSlots("../../../testdata/data/v1", io.Discard, false, slog.New(slog.DiscardHandler))
	defer p.Close()
	if _, err := p.Start(); err != nil || p.found.serial != 10 {
		t.Errorf("found %+v (%v)", p.found, err)
	}
}
