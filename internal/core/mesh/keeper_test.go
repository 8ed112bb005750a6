package mesh

import (
	"testing"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/wire"
)

func older(c *Config) { c.Older = true }

func retains(d time.Duration) func(*Config) { return func(c *Config) { c.Retain = d } }

func (h *host) setValue(topic string) {
	h.Advance(h.lan.now)
	body := wire.AppendHead(nil, &wire.Head{Topic: topic, Version: uint64(h.lan.now.UnixMicro())})
	h.lan.must(h.PublishHeaded(h.lan.now, append(body, "on"...), wire.Context{}))
	h.perform()
}

func (h *host) hasValue(topic string) bool { return h.Log().ValueTable().Get(topic) != nil }

func TestAValueIsCopiedOnlyBesideAnOlderPeerAndOnceInEachWindow(t *testing.T) {
	const window = 20 * time.Second
	for seed := range uint64(5) {
		l := newLAN(t, seed, 0)
		owner := l.join(retains(2 * window))
		owner.setValue("lamp")
		l.run(3 * window)
		if owner.Published() != 1 {
			t.Fatalf("seed %d: a lone peer has copied its value", seed)
		}
		old := l.join(older, retains(window))
		if !old.hasValue("lamp") || old.ValueState() != journal.ValuesComplete {
			t.Fatalf("seed %d: the older peer lacks the value, or is %v", seed, old.ValueState())
		}
		before := owner.Published() + old.Published()
		l.run(6 * window)
		// A copy is due after a half to three quarters of the smaller window.
		if copies := owner.Published() + old.Published() - before; copies < 7 || copies > 12 {
			t.Fatalf("seed %d: %d copies in six windows", seed, copies)
		}
		old.kill()
		l.run(time.Second)
		before = owner.Published()
		l.run(3 * window)
		if owner.Published() != before {
			t.Fatalf("seed %d: the copying outlasts the older peer", seed)
		}
	}
}

func TestValuesAreCopiedOnceIfAnOlderPeersDigestStaysDifferent(t *testing.T) {
	for _, lastChange := range []time.Duration{0, time.Second, differAfter - time.Second} {
		l := newLAN(t, 1, 0)
		owner := l.join()
		old := l.join(older)
		owner.setValue("lamp")
		l.run(3 * differAfter)
		if owner.Published() != 1 || old.Published() != 0 {
			t.Fatal("equal tables are copied")
		}
		old.keeper.leaving = true // it sends no further digest
		owner.setValue("door")
		l.run(lastChange)
		owner.setValue("door")
		l.run(differAfter - time.Millisecond)
		if owner.Published() != 3 {
			t.Fatal("values are copied while the broadcast may still repair the difference")
		}
		for _, wait := range []time.Duration{time.Second, 4 * differAfter} {
			l.run(wait)
			if copies := owner.Published() - 3; copies != 2 {
				t.Fatalf("two values are copied %d times", copies)
			}
		}
	}
}

func TestAPeerHasTheValuesAsSoonAsTheyEqualThoseOfAnOlderNeighbor(t *testing.T) {
	l := newLAN(t, 1, 0)
	l.join(older).setValue("lamp")
	l.run(time.Minute)
	h := l.add()
	h.await("the value", func() bool { return h.hasValue("lamp") })
	l.run(time.Millisecond)
	if !h.KnowsValues() || h.ValueState() != journal.ValuesComplete || h.ValueProgress() == 0 {
		t.Errorf("its values are %+v", h.ValueStats())
	}
}

func TestPeersOfTwoReleasesThatStartTogetherDoNotWaitForEachOthersValues(t *testing.T) {
	l := newLAN(t, 1, 1)
	l.join(older)
	l.run(valuesLoadTimeout / 2)
	for _, h := range l.peers {
		if h.ValueState() != journal.ValuesComplete {
			t.Errorf("the values of %s are %v", h.cfg.Name, h.ValueState())
		}
	}
}
