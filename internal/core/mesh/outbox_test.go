package mesh

import (
	"math/rand/v2"
	"slices"
	"testing"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/log/journaltest"
	"hearsay/internal/core/segment"
	"hearsay/internal/core/wire"
)

func TestAnOutboxAcknowledgesExactlyWhatItsDiskHas(t *testing.T) {
	disk := journaltest.EmptyDisk()
	var saved, acknowledged []uint64
	open := func() *segment.Saver {
		cfg := segment.SaverConfig{Retain: week, RetainBytes: 1 << 20}
		saver, err := segment.OpenSaver(disk, cfg, powerBack, rand.New(rand.NewPCG(1, 1)), func(r *journal.Record) {
			if !r.Note {
				saved = append(saved, r.Seq)
			}
		})
		if err != nil {
			t.Fatal(err)
		}
		return saver
	}
	m, _ := restoredPeer(powerBack, 1<<20, nil)
	o := m.NewOutbox(powerBack, open(), func(seq uint64) { acknowledged = append(acknowledged, seq) })
	for _, batch := range []int{1, 3, 2} {
		for range batch {
			if err := m.Publish(powerBack, []byte("order"), wire.Context{}); err != nil {
				t.Fatal(err)
			}
		}
		var answers []error
		o.Sync(func(err error) { answers = append(answers, err) })
		if !o.Feed() || o.Feed() || !o.Awaited() || len(answers) > 0 {
			t.Fatalf("a batch of %d is not fed once, or does not wait for the disk: %v", batch, answers)
		}
		o.Step(powerBack, true)
		if !slices.Equal(answers, []error{nil}) || o.Awaited() || uint64(len(acknowledged)) != m.Published() {
			t.Fatalf("a batch of %d gets the answers %v, and %v are acknowledged", batch, answers, acknowledged)
		}
	}
	open()
	if !slices.Equal(saved, acknowledged) {
		t.Errorf("%v are acknowledged, and %v are saved", acknowledged, saved)
	}
}
