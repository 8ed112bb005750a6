package budget

import (
	"reflect"
	"strings"
	"testing"
	"time"
)

func tableWith(from, seeds uint64, alarms Figure) Table {
	t := Table{Search: "ordinary", From: from, Seeds: seeds, Peers: "2..8"}
	t.Figures.Add(Counts{})
	t.Figures[FalseAlarms.String()] = alarms
	return t
}

func TestARowMayGrowByATenth(t *testing.T) {
	for _, c := range []struct {
		name        string
		from, seeds uint64
		got, budget Figure
		over        bool
	}{
		{"a tenth more", 1, 1000, Figure{220, 110}, Figure{200, 100}, false},
		{"a higher total", 1, 1000, Figure{221, 100}, Figure{200, 100}, true},
		{"more schedules", 1, 1000, Figure{200, 111}, Figure{200, 100}, true},
		{"the first of its kind", 1, 1000, Figure{1, 1}, Figure{}, true},
		{"much less", 1, 1000, Figure{}, Figure{200, 100}, false},
		{"other seeds with a high total", 5000, 1000, Figure{9000, 100}, Figure{200, 100}, false},
		{"more seeds, within chance", 1, 10000, Figure{2000, 1300}, Figure{200, 100}, false},
		{"more seeds, beyond chance", 1, 10000, Figure{2000, 1400}, Figure{200, 100}, true},
		{"more seeds find something rare", 1, 10000, Figure{30, 30}, Figure{}, false},
		{"few seeds, all affected", 1, 10, Figure{10, 10}, Figure{200, 100}, true},
		{"beyond chance, but under a tenth", 1, 10000, Figure{9700, 9700}, Figure{900, 900}, false},
	} {
		excess := tableWith(c.from, c.seeds, c.got).Excess(tableWith(1, 1000, c.budget))
		named := len(excess) == 1 && strings.Contains(excess[0], "false-alarms")
		if c.over && !named || !c.over && len(excess) > 0 {
			t.Errorf("%s: the excess is %q, want one: %v", c.name, excess, c.over)
		}
	}
}

func TestAPrintedTableIsABudget(t *testing.T) {
	ordinary := tableWith(1, 1000, Figure{200, 100})
	wide := tableWith(7, 2000, Figure{3, 2})
	wide.Search = "wide"
	file := "# The reason.\n\n" + ordinary.String() + wide.String()
	for _, want := range []Table{ordinary, wide} {
		got, err := Find(file, want.Search, "2..8")
		if err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("the file gives %v and the error %v, want %v", got, err, want)
		}
	}
}

func TestAnUnfitBudgetIsRefused(t *testing.T) {
	file := tableWith(1, 1000, Figure{}).String()
	_, rowsAlone, _ := strings.Cut(file, "\n")
	for text, want := range map[string]string{
		"":                                       "no table",
		strings.Replace(file, "2..8", "3..4", 1): "no table",
		strings.Replace(file, "old-late", "#", 1):   "lacks the row old-late",
		strings.Replace(file, "old-late", "old", 1): "line 3",
		rowsAlone: "line 1",
	} {
		_, err := Find(text, "ordinary", "2..8")
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("the error is %v, want %q, for:\n%s", err, want, text)
		}
	}
}

func TestFiguresCountTotalsAndSchedules(t *testing.T) {
	var sum Figures
	sum.Add(Counts{Duplicates: 3, JobWait: int64(time.Second)})
	sum.Add(Counts{JobWait: int64(longWait)})
	if sum["duplicates"] != (Figure{3, 1}) || sum["job-wait-ms"] != (Figure{6000, 1}) {
		t.Errorf("the sum is %v", sum)
	}
}

func TestABacklogCountsAsOneWait(t *testing.T) {
	var waits Waits[string]
	got := []int64{waits.End("till", 10, 40), waits.End("till", 20, 41), waits.End("office", 20, 41), waits.End("till", 50, 52)}
	if want := []int64{30, 1, 21, 2}; !reflect.DeepEqual(got, want) {
		t.Errorf("the waits are %v, want %v", got, want)
	}
}
