package node

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestAHangingDiskCountsAsFailingButABriefFreezeDoesNot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMachine(t)
		n := newLAN(t, 1, 1, m.configure).nodes[0]
		wantFailing := func(want bool, when string) {
			t.Helper()
			synctest.Wait()
			status := n.mustStatus()
			warns := slices.ContainsFunc(status.Warnings, func(w Warning) bool {
				return w.Cause == "disk-failing" && strings.Contains(w.Text, "hangs") && strings.Contains(w.Remedy, "frozen")
			})
			if status.Disk.Failing != want || warns != want {
				t.Fatalf("%s: failing is %t, and the warnings are %+v", when, status.Disk.Failing, status.Warnings)
			}
		}
		freeze := func(d time.Duration, fails bool) {
			t.Helper()
			thaw := m.stallSyncs()
			_, err := n.Send(t.Context(), Post{Text: []byte("sale"), Copies: Unsynced})
			must(t, err)
			time.Sleep(d)
			wantFailing(fails, "after a freeze of "+d.String())
			thaw()
			must(t, n.Sync(t.Context()))
			wantFailing(false, "after the thaw")
		}
		time.Sleep(time.Minute)
		wantFailing(false, "while the disk is idle")
		for range 5 {
			freeze(11*time.Second, false)
		}
		m.wantLogged(0, "disk-failing")
		freeze(25*time.Second, true)
		freeze(90*time.Second, true)
		m.wantLogged(2, "cause=disk-failing")
		m.wantLogged(2, "the disk answers again")
	})
}
