package diagnosis

import (
	"log/slog"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"hearsay/peer/node/internal/shell"
)

func TestOnlyTheFirstStrangerAndFormerNeighborsAreNamed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		m := New(shell.New(nil, slog.New(slog.NewTextHandler(&log, nil))), Config{})
		want := func(named, wasNeighbor bool, who string) {
			t.Helper()
			log.Reset()
			m.nameStranger(netip.MustParseAddrPort("192.0.2.1:49152"), wasNeighbor)
			if got := strings.Contains(log.String(), "192.0.2.1"); got != named {
				t.Errorf("of %s, the log says %q", who, &log)
			}
		}
		want(true, false, "the first stranger")
		want(false, true, "a former neighbor at the same time")
		time.Sleep(shell.WarnEvery)
		want(false, false, "a later stranger")
		want(true, true, "a later former neighbor")
		m.KeysChanged()
		want(true, false, "the first stranger after a change of keys")
	})
}
