package group

import (
	"slices"
	"testing"

	"hearsay/internal/core/log/journal"
)

// firstGap publishes a job, and reports whether the member gets it with a gap.
func (w *worker) firstGap(at *machine, topic string) bool {
	w.site.t.Helper()
	at.post("next", topic)
	jobs := w.Take(w.site.now, nil)
	if len(jobs) != 1 {
		w.site.t.Fatalf("the member gets %d jobs, want 1", len(jobs))
	}
	w.confirm(1)
	return jobs[0].Gap
}

func (m *machine) hasReportedDamage() bool {
	return slices.ContainsFunc(m.reports, func(r Report) bool { return r.Gaps > 0 && r.Cause == journal.GapDamaged })
}

func TestAGroupThatBeginsAfterDamageHasAGap(t *testing.T) {
	for name, c := range map[string]struct {
		damaged, temporary, wantGap bool
	}{
		"damaged values":    {damaged: true, wantGap: true},
		"intact values":     {},
		"a temporary group": {damaged: true, temporary: true},
	} {
		t.Run(name, func(t *testing.T) {
			_, a, _ := newSite(t)
			a.cfg.ValuesDamaged = c.damaged
			w := a.join(Options{Temporary: c.temporary})
			if gap := w.firstGap(a, "jobs"); gap != c.wantGap || a.hasReportedDamage() != c.wantGap {
				t.Errorf("the first job's gap is %v, and the reports are %+v", gap, a.reports)
			}
			if w.firstGap(a, "jobs") {
				t.Error("the second job has a gap too")
			}
		})
	}
}

func TestTheGapAfterDamageWaitsForAMemberThatGetsAJob(t *testing.T) {
	_, a, b := newSite(t)
	a.cfg.ValuesDamaged = true
	a.join(Options{}).leave()
	if !b.join(Options{}).firstGap(a, "jobs") {
		t.Error("the next member gets no gap")
	}
}

func TestAGroupWhoseRecordsSurviveDamageHasNoGap(t *testing.T) {
	_, a, b := newSite(t)
	b.join(Options{}).leave()
	a.cfg.ValuesDamaged = true
	if a.join(Options{}).firstGap(a, "jobs") || a.hasReportedDamage() {
		t.Errorf("there is a gap, and the reports are %+v", a.reports)
	}
}

func TestAFilterThatIsAddedAfterDamageHasAGap(t *testing.T) {
	_, a, b := newSite(t)
	b.join(Options{Topics: ordersOnly}).leave()
	a.cfg.ValuesDamaged = true
	if !a.join(Options{Topics: withRefunds}).firstGap(a, "refunds") || !a.hasReportedDamage() {
		t.Errorf("there is no gap, and the reports are %+v", a.reports)
	}
}
