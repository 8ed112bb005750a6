package lookup

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"
)

// after returns a source that answers after a delay, with an address or else with an error.
func after(delay time.Duration, addr string, failure error) source {
	return func(ctx context.Context, _ string) ([]netip.Addr, error) {
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-time.After(delay):
		}
		if failure != nil {
			return nil, failure
		}
		return []netip.Addr{netip.MustParseAddr(addr)}, nil
	}
}

func TestDNSComesFirstAndMulticastOnlyForNameDotLocal(t *testing.T) {
	unknown := errors.New("no such host")
	knows, fails := after(time.Millisecond, "10.0.0.2", nil), after(askFor, "", errNoAnswer)
	for name, test := range map[string]struct {
		host              string
		system, multicast source
		want              string // want is the address that is dialled, or the error.
		took              time.Duration
	}{
		"DNS knows":      {"office.local", after(headStart/2, "10.0.0.1", nil), knows, "office.local:80", headStart / 2},
		"DNS denies":     {"Office.LOCAL.", after(0, "", unknown), knows, "10.0.0.2:80", time.Millisecond},
		"DNS is down":    {"office.local", after(10*time.Second, "", unknown), knows, "10.0.0.2:80", headStart + time.Millisecond},
		"DNS fails over": {"office.local", after(5*time.Second, "10.0.0.1", nil), fails, "office.local:80", 5 * time.Second},
		"neither knows":  {"office.local", after(0, "", unknown), fails, "dial tcp: no such host, and no host answers to that name by mDNS", askFor},
		"a longer name":  {"peers.svc.cluster.local", after(0, "", unknown), knows, "peers.svc.cluster.local:80", 0},
		"another domain": {"office.lan", after(0, "", unknown), knows, "office.lan:80", 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var got string
				dial := resolver{test.system, test.multicast}.dialer(func(_ context.Context, _, addr string) (net.Conn, error) {
					got = addr
					return nil, nil
				})
				began := time.Now()
				if _, err := dial(t.Context(), "tcp", test.host+":80"); err != nil {
					got = err.Error()
				}
				if took := time.Since(began); got != test.want || took != test.took {
					t.Errorf("got %q after %v, want %q after %v", got, took, test.want, test.took)
				}
			})
		})
	}
}
