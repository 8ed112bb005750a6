package telemetry

import (
	"context"
	"net"
	"sync/atomic"
	"testing"
)

// The hosts file has the address of localhost, so only a look-up of its TXT record needs a name server.
func TestSpansDoNotWaitForATXTRecord(t *testing.T) {
	var queries atomic.Int64
	usual := net.DefaultResolver
	t.Cleanup(func() { net.DefaultResolver = usual })
	net.DefaultResolver = &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) {
		queries.Add(1)
		return nil, net.ErrClosed
	}}
	if _, err := net.DefaultResolver.LookupHost(t.Context(), "localhost"); err != nil || queries.Load() > 0 {
		t.Skip("this machine does not take localhost from its hosts file")
	}
	c := collect(t, "127.0.0.1:0")
	_, port, _ := net.SplitHostPort(c.addr) // A listener's address is well formed.
	tel, _ := begin(t, "http://localhost:"+port)
	tel.Broadcast(hop)
	if err := tel.Shutdown(t.Context()); err != nil {
		t.Fatal(err)
	}
	c.span(t, nameProcess)
	if n := queries.Load(); n > 0 {
		t.Errorf("the exporters have asked a name server %d times", n)
	}
}
