package node

import (
	"bytes"
	"context"
	"errors"
	"os"
	"slices"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"hearsay/internal/core/send/outbox"
)

// withMachines runs a test on linked nodes, of which the first few have a data folder.
func withMachines(t *testing.T, nodes, folders int, test func(t *testing.T, l *lan, machines []*machine)) {
	synctest.Test(t, func(t *testing.T) {
		var machines []*machine
		l := newLAN(t, 1, nodes, func(i int, c *Config) {
			if i <= folders {
				machines = append(machines, newMachine(t))
				machines[i-1].configure(i, c)
			}
		})
		time.Sleep(10 * time.Second)
		test(t, l, machines)
	})
}

func wantShort(t *testing.T, err error, have, want int) {
	t.Helper()
	if short, ok := errors.AsType[*CopiesError](err); !ok || short.Have != have || short.Want != want {
		t.Fatalf("got %v, want %d of %d copies", err, have, want)
	}
}

func (m *machine) hasSynced(text string) bool {
	return slices.ContainsFunc(m.afterPowerCut().segments(), func(path string) bool {
		data, err := os.ReadFile(path)
		must(m.t, err)
		return bytes.Contains(data, []byte(text))
	})
}

func warnsOfCopies(n *testNode) bool {
	return slices.ContainsFunc(n.mustStatus().Warnings, func(w Warning) bool { return w.Cause == "too-few-copies" })
}

func TestWhichPeersCountAsCopies(t *testing.T) {
	for _, c := range []struct{ nodes, folders, want, have int }{
		{1, 0, 1, 1}, {1, 0, 2, 1}, {2, 0, 2, 2}, {2, 0, 3, 2}, {3, 0, 3, 3},
		{1, 1, 1, 1}, {3, 1, 2, 1}, {3, 2, 2, 2}, {3, 2, 3, 2}, {3, 3, 3, 3},
	} {
		withMachines(t, c.nodes, c.folders, func(t *testing.T, l *lan, machines []*machine) {
			began := time.Now()
			_, err := l.nodes[0].Send(t.Context(), Post{Text: []byte("a sale"), Copies: c.want})
			limit := 100 * time.Millisecond
			if c.have < c.want {
				wantShort(t, err, c.have, c.want)
				limit += outbox.CopiesWithin
			} else {
				must(t, err)
			}
			if took := time.Since(began); took > limit {
				t.Errorf("%+v takes %v", c, took)
			}
			if slices.ContainsFunc(machines, func(m *machine) bool { return !m.hasSynced("a sale") }) {
				t.Errorf("%+v: a disk lacks the message", c)
			}
		})
	}
}

func TestANeighborCountsOnlyAfterItsSync(t *testing.T) {
	withMachines(t, 2, 2, func(t *testing.T, l *lan, machines []*machine) {
		n := l.nodes[0]
		release := machines[1].stallSyncs()
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		receipt, err := n.Send(ctx, Post{Text: []byte("a sale"), Copies: 2})
		wantShort(t, err, 1, 2)
		if !errors.Is(err, context.DeadlineExceeded) || !warnsOfCopies(n) {
			t.Errorf("the error is %v, and the warnings are %v", err, n.mustStatus().Warnings)
		}
		release()
		must(t, n.Await(t.Context(), receipt))
		if warnsOfCopies(n) || n.mustStatus().Faults.Limits["copies"] != 1 {
			t.Errorf("afterwards the status is %+v", n.mustStatus())
		}
	})
}

func TestARetryGetsItsCopiesAfterARestart(t *testing.T) {
	withMachines(t, 1, 1, func(t *testing.T, l *lan, machines []*machine) {
		post := Post{Key: "17", Text: []byte("a sale"), Copies: 2}
		first, err := l.nodes[0].Send(t.Context(), post)
		wantShort(t, err, 1, 2)
		own, other := machines[0].afterPowerCut(), newMachine(t)
		l.close()
		time.Sleep(time.Minute)
		n := l.start(1, 2, own.configure)
		l.start(2, 2, other.configure)
		second, err := n.Send(t.Context(), post)
		if err != nil || second.ID() != first.ID() || !other.hasSynced("a sale") {
			t.Errorf("the retry of %s gives %s (%v)", first.ID(), second.ID(), err)
		}
	})
}

func TestANeighborsDiskStandsInForAFailingOne(t *testing.T) {
	withMachines(t, 2, 2, func(t *testing.T, l *lan, machines []*machine) {
		n := l.nodes[0]
		send := func(text, key string, copies int) error {
			_, err := n.Send(t.Context(), Post{Text: []byte(text), Key: key, Copies: copies})
			return err
		}
		wantNotSaved := func(what string, err error) {
			if !errors.Is(err, ErrNotSaved) {
				t.Errorf("%s gives %v", what, err)
			}
		}
		must(t, send("early", "0", 1))
		machines[0].fail(syscall.ENOSPC, nil)
		wantNotSaved("the id that meets the failure", send("first", "1", 1))
		must(t, send("a sale", "", 1))
		if !machines[1].hasSynced("a sale") {
			t.Error("no disk has the acknowledged message")
		}
		must(t, send("early", "0", 1))
		wantNotSaved("a new id", send("second", "2", 1))
		wantNotSaved("Sync", n.Sync(t.Context()))
		wantShort(t, send("third", "", 2), 1, 2)
		machines[1].fail(syscall.EIO, nil)
		wantNotSaved("a message without any disk", send("fourth", "", 1))
		machines[0].fail(nil, nil)
		machines[1].fail(nil, nil)
		must(t, send("while both recover", "", 2))
	})
}

func TestASenderDoesNotCountItself(t *testing.T) {
	withMachines(t, 2, 0, func(t *testing.T, l *lan, _ []*machine) {
		once := l.start(3, 1, func(_ int, c *Config) { c.SendOnly, c.Copies = true, 1 })
		_, err := once.Publish(t.Context(), []byte("a sale"))
		must(t, err)
		if _, err := once.Send(t.Context(), Post{Copies: 2}); !errors.Is(err, ErrBadPost) {
			t.Errorf("two copies over one link give %v", err)
		}
		visitor := l.start(4, 1, func(_ int, c *Config) { c.ShortLived = true })
		_, err = visitor.SendAll(t.Context(), []Post{{Copies: 1}, {Copies: 3}})
		wantShort(t, err, 2, 3)
		_, err = l.nodes[0].Send(t.Context(), Post{Copies: 3})
		wantShort(t, err, 2, 3)
	})
}

func TestUnsyncedMessagesWaitForTheInterval(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMachine(t)
		n := newLAN(t, 1, 1, func(i int, c *Config) {
			m.configure(i, c)
			c.Copies, c.SyncEvery = Unsynced, 5*time.Minute
		}).nodes[0]
		time.Sleep(time.Minute)
		_, err := n.Send(t.Context(), Post{Text: []byte("a sale"), Copies: 1})
		must(t, err)
		receipt, err := n.Publish(t.Context(), []byte("a reading"))
		must(t, errors.Join(err, n.Await(t.Context(), receipt)))
		time.Sleep(4 * time.Minute)
		if !m.hasSynced("a sale") || m.hasSynced("a reading") {
			t.Error("within the interval, want only the message synced that asked for it")
		}
		time.Sleep(61 * time.Second)
		if !m.hasSynced("a reading") {
			t.Error("the interval has passed without a sync")
		}
	})
}

func TestAnImportsKeysAndOthersOutliveEachOtherAndARestart(t *testing.T) {
	withMachines(t, 1, 1, func(t *testing.T, l *lan, machines []*machine) {
		posts := []Post{{Key: "single", Copies: 1}}
		for _, text := range numbered(1, 5000) {
			posts = append(posts, Post{Key: text, Text: []byte(text), Bulk: true, Copies: 1})
		}
		first, err := l.nodes[0].SendAll(t.Context(), posts)
		must(t, err)
		m := machines[0].afterPowerCut()
		l.close()
		second, err := l.start(1, 2, m.configure).SendAll(t.Context(), posts)
		must(t, err)
		for i := range posts {
			if first[i].ID() != second[i].ID() || first[i].Repeated || !second[i].Repeated {
				t.Fatalf("%q gives %+v, and then %+v", posts[i].Key, first[i], second[i])
			}
			if awaited := second[i].inOutbox(); awaited.MayBeGone() != posts[i].Bulk {
				t.Fatalf("only an import is excused from the copies of an expired message, but %q gives %+v", posts[i].Key, awaited)
			}
		}
	})
}

func TestALongIntervalHoldsUpNeitherAFloodNorTheEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMachine(t)
		l := newLAN(t, 1, 1, func(i int, c *Config) {
			m.configure(i, c)
			c.RetainBytes, c.SyncEvery = MinRetainBytes, time.Hour
		})
		time.Sleep(time.Minute)
		began := time.Now()
		for _, text := range numbered(1, 20_000) {
			_, err := l.nodes[0].Publish(t.Context(), []byte(text))
			must(t, err)
		}
		skipped := l.nodes[0].mustStatus().Disk.Skipped
		l.close()
		if took := time.Since(began); took > time.Minute || skipped > 0 || !m.hasSynced("message 20000") {
			t.Errorf("it takes %v, skips %d messages, or has not synced the last", took, skipped)
		}
	})
}

func TestAnImportGetsPastLinesThatHaveExpired(t *testing.T) {
	withReaderLAN(t, 2, time.Minute, func(l *readerLAN) {
		var posts []Post
		for _, key := range []string{"yesterday", "today"} {
			posts = append(posts, Post{Key: key, Bulk: true, Copies: 2})
			_, err := l.nodes[0].SendAll(l.t.Context(), posts)
			must(l.t, err)
			time.Sleep(2 * time.Minute)
		}
		l.stop(l.nodes[1])
		for range 2 { // a line that is still kept needs its copies, also when it is repeated
			_, err := l.nodes[0].SendAll(l.t.Context(), append(posts, Post{Key: "now", Bulk: true, Copies: 2}))
			wantShort(l.t, err, 1, 2)
		}
	})
}
