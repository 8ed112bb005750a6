package values

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"hearsay/internal/core/wire"
)

// fromTable is a write as a neighbor's table sends it.
func fromTable(a *Arrival) *Arrival {
	a.Head.Of = wire.Source{Origin: a.Origin, Seq: a.Seq, Name: a.Name}
	a.Unlogged = true
	return a
}

func wantContents(t *testing.T, table *Table, want ...string) {
	t.Helper()
	if got := contents(table, 0); !slices.Equal(got, want) {
		t.Errorf("the table has %q, want %q", got, want)
	}
}

func TestTheOldestDeletionsAreForgottenAtTheLimit(t *testing.T) {
	table := tableOf(write("stays", 1, "x"))
	table.LimitDeletions(16)
	other := tableOf(write("stays", 1, "x"))
	for version := uint64(2); version <= 18; version++ {
		table.Offer(0, write(fmt.Sprint(version), version, ""))
		other.Offer(0, write(fmt.Sprint(version), version, ""))
	}
	if got := table.Stats(); table.Floor() != 4 || got.Forgotten != 3 || got.Deletions != 14 || got.Count != 1 {
		t.Fatalf("the floor is %d, and the counts are %+v", table.Floor(), got)
	}
	other.RaiseFloor(table.Floor())
	other.RaiseFloor(1)
	if other.Floor() != 4 || other.Sums() != table.Sums() || other.Weight() != table.Weight() {
		t.Errorf("with the same floor another table has %q", contents(other, 0))
	}
}

func TestADeletionOutlastsAnyTime(t *testing.T) {
	const decade = 10 * 365 * 24 * time.Hour
	table := tableOf(write("a", 2, ""))
	table.Expire(decade)
	table.Offer(decade, fromTable(write("a", 1, "old")))
	wantContents(t, table, "a=")
}

func TestADeletionBelowTheFloorDeletesAndLeavesNoEntry(t *testing.T) {
	table := tableOf(write("a", 1, "old"))
	before := table.Revision()
	table.RaiseFloor(5)
	table.Offer(0, write("a", 2, ""))
	if table.Len() != 0 || table.Digest() != 0 || table.Erased() <= before {
		t.Errorf("the table has %q, and has erased up to %d", contents(table, 0), table.Erased())
	}
}

func TestHistoryDoesNotReviveAValueWhoseDeletionIsForgotten(t *testing.T) {
	table := tableOf()
	table.RaiseFloor(5)
	table.Offer(0, write("deleted", 4, "")) // history comes the newest first
	table.Offer(0, write("deleted", 3, "old"))
	table.Offer(0, fromTable(write("alive", 2, "x")))
	saved := write("saved", 1, "y")
	saved.Saved = true
	table.Offer(0, saved)
	table.Offer(0, write("new", 6, "z"))
	wantContents(t, table, "alive=x", "saved=y", "new=z")
}

func TestDeletingMakesRoom(t *testing.T) {
	table := NewTable(4 * 600)
	table.Offer(0, write("a", 1, "x"))
	table.Offer(0, write("b", 2, "x"))
	set := func() error {
		_, err := table.NextVersion(0, time.Unix(1, 0), &wire.Head{Topic: "c"}, 1)
		return err
	}
	if set() == nil {
		t.Fatal("a full table takes a value")
	}
	table.Offer(0, write("a", 3, ""))
	if err := set(); err != nil {
		t.Error(err)
	}
}
