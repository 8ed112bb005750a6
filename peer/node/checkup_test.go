package node

import (
	"bytes"
	"io"
	"net/netip"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"hearsay/internal/core/doctor"
	"hearsay/internal/core/wire"
	"hearsay/peer/node/internal/transport"
)

// Many doctors ask at once, and their dial-backs hang. Each gets a reply, and the peer dials only so many.
func TestDialBacksForDoctorsAreBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLAN(t, 1, 1, nil)
		asker := l.net.host(9)
		peer := l.nodes[0].Addr()
		var conns []io.ReadWriteCloser
		for range transport.MaxCheckups + 3 {
			conn, err := asker.Dial(t.Context(), peer)
			if err != nil {
				t.Fatal(err)
			}
			conns = append(conns, conn)
		}
		if _, err := asker.Listen(""); err != nil { // it never answers
			t.Fatal(err)
		}
		var busy atomic.Uint64
		var asking sync.WaitGroup
		for _, conn := range conns {
			asking.Go(func() {
				defer func() { _ = conn.Close() }()
				hello := wire.Hello{Version: wire.Version, ID: NewID(), Name: doctor.Caller, Port: wire.MinPort, Purpose: wire.PurposeVerify}
				_, _ = conn.Write(wire.AppendHello(nil, hello)) // without it, there is no reply
				said, _ := io.ReadAll(conn)
				_, rest, _ := bytes.Cut(said, []byte("CLOSE probed\n"))
				reply, ok := doctor.ParseReply(rest)
				if !ok || reply.Dialled != netip.AddrPortFrom(asker.addr, wire.MinPort) {
					t.Errorf("the peer says %q", said)
				}
				if reply.Reason == wire.ReasonBusy {
					busy.Add(1)
				}
			})
		}
		asking.Wait()
		s, err := l.nodes[0].Status(t.Context())
		if err != nil || busy.Load() != 3 || s.Faults.Limits["checkups"] != 3 || len(s.Known) > 0 {
			t.Errorf("%d were told busy, want 3; the limits are %v, and it knows %v (%v)", busy.Load(), s.Faults.Limits, s.Known, err)
		}
	})
}
