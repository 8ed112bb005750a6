package valuefile_test

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"
)

var errDisk = errors.New("the disk fails")

func TestValuesOutliveTheLogAndThenCostNoWrite(t *testing.T) {
	m := newMachine(t)
	m.set("a", "1")
	m.set("b", "2")
	m.set("b", "")
	m.run(2 * time.Minute)
	if names := m.logDisk.segments(); len(names) > 0 {
		t.Fatalf("the log still has %q", names)
	}
	m.wantSafe("without the log")
	next := m.afterPowerCut()
	next.run(time.Hour)
	if status := next.files.Status(); status.Written > 0 || !next.files.Deadline().IsZero() || !next.feeder.Deadline().IsZero() {
		t.Errorf("a run at rest ends with %+v", status)
	}
}

func TestAValueThatNoLogHasIsSavedWithinASecond(t *testing.T) {
	m := newMachine(t)
	m.set("logged", "x")
	m.run(30 * time.Second)
	if written := m.files.Status().Written; written > 0 {
		t.Errorf("%d bytes are written early", written)
	}
	m.offer("of a round", "x", true)
	m.run(time.Second)
	m.wantSafe("after a second")
}

func TestNoSegmentOfTheLogGoesBeforeItsValuesAreSynced(t *testing.T) {
	for _, failing := range []string{"create", "append", "sync"} {
		m := newMachine(t)
		m.disk.fault = func(operation string) error {
			if operation == failing {
				return errDisk
			}
			return nil
		}
		m.set("a", "1")
		m.run(10 * time.Minute)
		if err := m.files.Status().Err; !errors.Is(err, errDisk) || len(m.disk.segments()) > 0 {
			t.Errorf("while %s fails, the error is %v, and the files are %q", failing, err, m.disk.segments())
		}
		m.wantSafe("while " + failing + " fails")
		m.disk.fault = nil
		m.run(5 * time.Second)
		if names := m.logDisk.segments(); len(names) > 0 || m.files.Status().Err != nil {
			t.Errorf("after %s works again, the log has %q", failing, names)
		}
		m.wantSafe("when " + failing + " works again")
	}
}

// dueForARewrite returns a machine whose next pass writes the whole table. Only its files have the value "old".
func dueForARewrite(t *testing.T) *machine {
	m := newMachine(t)
	m.set("old", "x")
	for _, letter := range []string{"a", "b", "c", "d"} {
		m.setLarge(letter)
		m.run(2 * time.Minute)
	}
	m.set("new", "x")
	return m
}

func TestARewriteShrinksTheFilesAndIsSafeAtEveryStep(t *testing.T) {
	m := dueForARewrite(t)
	before := m.files.Status().Bytes
	m.disk.fault = func(operation string) error {
		m.wantSafe("before " + operation)
		return nil
	}
	m.run(2 * time.Minute)
	if after := m.files.Status().Bytes; after > int64(m.table.Weight()) {
		t.Errorf("the files went from %d to %d bytes, and the table has %d", before, after, m.table.Weight())
	}
	m.wantSafe("after the rewrite")
	if m.afterPowerCut().files.Demand().Damaged {
		t.Error("the deleted files count as damage")
	}
}

func TestADiskThatFillsWithinARewriteDestroysNothing(t *testing.T) {
	for room := range 4 {
		m := dueForARewrite(t)
		before := m.disk.segments()
		writes := 0
		m.disk.fault = func(operation string) error {
			if operation == "append" {
				writes++
			}
			if writes > room && operation == "append" {
				return errDisk
			}
			return nil
		}
		m.run(80 * time.Second)
		if after := m.disk.segments(); m.files.Status().Err == nil || !slices.Equal(after[:len(before)], before) {
			t.Fatalf("with room for %d writes the files went from %q to %q", room, before, after)
		}
		m.wantSafe(fmt.Sprint("with room for ", room, " writes"))
		m.disk.fault = nil
		m.run(5 * time.Second)
		if slices.Contains(m.disk.segments(), before[0]) {
			t.Error("the rewrite does not go on when there is room")
		}
		m.wantSafe("with room again")
	}
}

func TestDamagedFilesStayUntilNeighborsHaveMendedTheTable(t *testing.T) {
	m := newMachine(t)
	m.set("a", "1")
	m.set("b", "2")
	m.run(2 * time.Minute)
	damaged := m.disk.segments()[0]
	data := m.disk.files[damaged].data
	data[len(data)-1] ^= 1
	m = m.afterPowerCut()
	m.lacksNeighbors = true
	m.run(time.Hour)
	if m.table.Len() != 1 || m.disk.files[damaged] == nil {
		t.Fatalf("alone it has %d values, and the files %q", m.table.Len(), m.disk.segments())
	}
	m.offer("b", "2", true)
	m.lacksNeighbors = false
	m.run(5 * time.Second)
	if m.afterPowerCut().files.Demand().Damaged {
		t.Error("the damage stays")
	}
	m.wantSafe("after the repair")
}

func TestFilesThatAreDeletedUnderARunningPeerAreWrittenAgain(t *testing.T) {
	m := newMachine(t)
	m.set("a", "1")
	m.run(2 * time.Minute)
	clear(m.disk.files)
	m.set("b", "2")
	m.run(2 * time.Minute)
	m.wantSafe("after the next change")
}

func TestTheFilesDoNotReviveAValueWhoseDeletionIsForgotten(t *testing.T) {
	for name, forget := range map[string]func(m *machine){
		"before it is saved": func(m *machine) {
			m.set("a", "")
			m.table.RaiseFloor(m.seq)
		},
		"before it comes": func(m *machine) {
			m.table.RaiseFloor(m.seq + 1)
			m.run(2 * time.Minute)
			m.set("a", "")
		},
	} {
		m := newMachine(t)
		m.set("a", "1")
		m.set("stays", "2")
		m.run(2 * time.Minute)
		forget(m)
		m.run(2 * time.Minute)
		if next := m.afterPowerCut().table; next.Get("a") != nil || next.Get("stays") == nil || next.Floor() != m.seq {
			t.Errorf("forgotten %s: the next run has %+v, and the floor %d", name, next.Stats(), next.Floor())
		}
	}
}
