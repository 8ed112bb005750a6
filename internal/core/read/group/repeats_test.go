package group

import (
	"fmt"
	"testing"
	"time"

	"hearsay/internal/core/kv/values"
	"hearsay/internal/core/log/bundle"
	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/log/journaltest"
	"hearsay/internal/core/wire"
)

// A member handles the orders of many short-lived publishers, and its position cites bundles of them. The next member also reads
// refunds, so it starts before those orders, and must skip them.
func TestAChangeOfFiltersRepeatsBundledJobsOnlyWithoutTheirBundlesAndThenAsLate(t *testing.T) {
	const publishers = 4 * bundle.Size
	for _, hasBundles := range []bool{true, false} {
		s, a, b := newSite(t)
		old := a.join(Options{Topics: ordersOnly})
		a.join(Options{Topics: withRefunds}).leave()
		var entries []bundle.Entry
		for i := range publishers {
			p := journaltest.NewPublisher(10 + i)
			seq := p.Publish(journaltest.Message{Published: s.now, Head: wire.Head{Topic: "orders"}})
			a.log.Receive(p, seq)
			b.log.Receive(p, seq)
			if entries = append(entries, bundle.Entry{Publisher: journal.Publisher(p.ID), Seq: seq}); len(entries) == bundle.Size {
				a.storeBundle(i, entries)
				if hasBundles {
					b.storeBundle(i, entries)
				}
				entries = nil
			}
		}
		s.wait(bundle.RipeAfter)
		if done := s.workFor(3*time.Second, old); len(done) != publishers {
			t.Fatalf("the first member handles %d jobs", len(done))
		}
		old.leave()

		next := b.join(Options{Topics: withRefunds})
		s.wait(3 * time.Second)
		jobs := next.Take(s.now, nil)
		if hasBundles != (len(jobs) == 0) {
			t.Errorf("with bundles %t, the next member gets %d jobs", hasBundles, len(jobs))
		}
		for _, job := range jobs {
			if !job.Late {
				t.Fatalf("job %s is repeated, and not marked", job.ID())
			}
		}
	}
}

func (m *machine) storeBundle(number int, entries []bundle.Entry) {
	now := m.log.Instant(m.site.now)
	head := &wire.Head{Topic: fmt.Sprint(values.BundleTopics, number), Version: 1, Hidden: true}
	m.log.ValueTable().Offer(now, &values.Arrival{Head: head, Text: bundle.Format(0, entries), Seq: 1, Published: now})
}
