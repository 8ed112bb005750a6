package mqtt

import (
	"context"
	"net"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"hearsay/peer/node"
)

func TestAPeerWithoutAWayOutHandsTheBridgeOverAndWarnsUntilAnotherHasOne(t *testing.T) {
	withWAN(t, func(w *wan) {
		shops := w.site(2, node.Config{}, Config{}).peers
		office := w.site(1, node.Config{}, Config{}).peers[0]
		cfg := BridgeConfig{ID: "shop", Addrs: []string{w.at(1, office)}, Out: []string{"sales/#"}}
		var routed atomic.Bool // of the second peer; the first never is
		for i, shop := range shops {
			b, err := startBridge(shop.Node, cfg, func(ctx context.Context, network, addr string) (net.Conn, error) {
				if i == 0 || !routed.Load() {
					return nil, &net.OpError{Op: "dial", Err: syscall.ENETUNREACH}
				}
				return w.dial(ctx, network, addr)
			})
			must(w.t, err)
			w.t.Cleanup(b.Close)
			time.Sleep(5 * time.Second)
		}
		shops[0].sendEach("sales/x", numbered(1, 5)...)
		time.Sleep(3 * time.Minute)
		for _, shop := range shops {
			if down := shop.status().Bridge.DownMS; down < 100_000 { // or the alert would never fire
				w.t.Errorf("a peer says that the bridge has been down for %d ms", down)
			}
		}
		routed.Store(true)
		time.Sleep(100 * time.Second)
		office.wantLogged("sales/x", numbered(1, 5)...)
		shops[0].wantWarning("")
		shops[1].wantWarning("")
	})
}
