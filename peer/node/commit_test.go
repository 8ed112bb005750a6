package node

import (
	"context"
	"errors"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"hearsay/internal/core/mesh"
)

func asSendOnly(_ int, c *Config)   { c.SendOnly = true }
func asShortLived(_ int, c *Config) { c.ShortLived = true }

// sellAndClose publishes "a sale" at n, and returns the result of Close.
func sellAndClose(t *testing.T, n *testNode) error {
	t.Helper()
	_, err := n.Publish(t.Context(), []byte("a sale"))
	must(t, err)
	return n.Close()
}

func wantUncommitted(t *testing.T, err error, text string) {
	t.Helper()
	unsent, ok := err.(*UnsentError) // Programs may rely on an error that is not wrapped.
	if !ok || unsent.Messages != 1 || !strings.Contains(err.Error(), text) {
		t.Fatalf("Close returns %v, want one unsent message and %q", err, text)
	}
}

// withEachSender runs a test with one peer that has a folder, for each kind and age of sender.
func withEachSender(t *testing.T, test func(t *testing.T, m *machine, sender *testNode)) {
	for _, kind := range []func(int, *Config){asSendOnly, asShortLived} {
		for _, uptime := range []time.Duration{0, 5 * time.Second} {
			withMachines(t, 1, 1, func(t *testing.T, l *lan, machines []*machine) {
				sender := l.start(9, 1, kind)
				time.Sleep(uptime)
				test(t, machines[0], sender)
			})
		}
	}
}

func TestASendersCloseSucceedsRightAfterTheSync(t *testing.T) {
	withEachSender(t, func(t *testing.T, m *machine, sender *testNode) {
		must(t, sender.WaitForPeer(t.Context()))
		began := time.Now()
		must(t, sellAndClose(t, sender))
		if took := time.Since(began); !m.hasSynced("a sale") || took > 200*time.Millisecond {
			t.Errorf("Close takes %v, and the message is synced: %v", took, m.hasSynced("a sale"))
		}
	})
}

func TestASendersCloseFailsAtAFailingDisk(t *testing.T) {
	withEachSender(t, func(t *testing.T, m *machine, sender *testNode) {
		m.fail(syscall.EIO, nil)
		defer m.fail(nil, nil)
		wantUncommitted(t, sellAndClose(t, sender), "has not synced to a disk")
	})
}

func TestASendersCloseKeepsItsTimeLimitAtAHangingDisk(t *testing.T) {
	withEachSender(t, func(t *testing.T, m *machine, sender *testNode) {
		defer m.stallSyncs()()
		began := time.Now()
		wantUncommitted(t, sellAndClose(t, sender), "has not synced to a disk")
		if took := time.Since(began); took > mesh.LeaveFor+time.Second {
			t.Errorf("Close takes %v", took)
		}
	})
}

func TestASendersFlushWaitsUntilTheDiskRecovers(t *testing.T) {
	withEachSender(t, func(t *testing.T, m *machine, sender *testNode) {
		m.fail(syscall.ENOSPC, nil)
		time.AfterFunc(7*time.Second, func() { m.fail(nil, nil) })
		_, err := sender.Publish(t.Context(), []byte("a sale"))
		must(t, err)
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		must(t, sender.Flush(ctx))
		if !m.hasSynced("a sale") {
			t.Error("Flush returns before the sync")
		}
	})
}

func TestANeighborsDiskCommitsForAFailingOne(t *testing.T) {
	withMachines(t, 1, 1, func(t *testing.T, l *lan, machines []*machine) {
		sender := l.start(9, 1, asSendOnly)
		must(t, sender.WaitForPeer(t.Context()))
		healthy := newMachine(t)
		l.start(2, 1, healthy.configure)
		time.Sleep(5 * time.Second)
		machines[0].fail(syscall.EIO, nil)
		defer machines[0].fail(nil, nil)
		must(t, sellAndClose(t, sender))
		if !healthy.hasSynced("a sale") {
			t.Error("no disk has the acknowledged message")
		}
	})
}

func TestACommitNeedsTheCopiesOfTheReceivingPeer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		machines := []*machine{newMachine(t), newMachine(t)}
		twoCopies := func(i int, c *Config) {
			machines[i-1].configure(i, c)
			c.Copies = 2
			c.SyncEvery = time.Hour
		}
		l := newLAN(t, 1, 1, twoCopies)
		time.Sleep(5 * time.Second)
		wantUncommitted(t, sellAndClose(t, l.start(8, 1, asSendOnly)), "has not synced to 2 disks")
		l.start(2, 1, twoCopies)
		time.Sleep(5 * time.Second)
		sender := l.start(9, 1, asSendOnly)
		_, err := sender.Publish(t.Context(), []byte("an order"))
		must(t, errors.Join(err, sender.Close()))
		if !machines[0].hasSynced("an order") || !machines[1].hasSynced("an order") {
			t.Error("a disk lacks the acknowledged message")
		}
	})
}

func TestUnsyncedAtEitherEndNeedsNoCommit(t *testing.T) {
	for _, copies := range []struct{ peer, sender int }{{Unsynced, 0}, {0, Unsynced}} {
		synctest.Test(t, func(t *testing.T) {
			m := newMachine(t)
			l := newLAN(t, 1, 1, func(i int, c *Config) {
				m.configure(i, c)
				c.Copies = copies.peer
			})
			time.Sleep(5 * time.Second)
			defer m.stallSyncs()()
			must(t, sellAndClose(t, l.start(9, 1, func(_ int, c *Config) {
				c.SendOnly = true
				c.Copies = copies.sender
			})))
		})
	}
}

func TestASenderMayOutlastTheRetentionOfItsMessages(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMachine(t)
		l := newLAN(t, 1, 1, func(i int, c *Config) {
			m.configure(i, c)
			c.Retain = time.Minute
			c.RetainBytes = MinRetainBytes
		})
		sender := l.start(9, 1, asSendOnly)
		time.Sleep(5 * time.Second)
		text := []byte(strings.Repeat("x", 1000))
		for range 4 * MinRetainBytes / len(text) {
			_, err := sender.Publish(t.Context(), text)
			must(t, err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
		defer cancel()
		must(t, sender.Flush(ctx))
		_, err := sender.Publish(t.Context(), text)
		must(t, err)
		time.Sleep(5 * time.Minute)
		must(t, sender.Close())
	})
}
