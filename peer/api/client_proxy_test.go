package api

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"os/exec"
	"sync/atomic"
	"testing"

	"hearsay/peer/keys"
)

func TestWhichHostsAreOnTheLAN(t *testing.T) {
	names := map[string]string{"till.shop.example": "10.1.2.3", "lab.campus.example": "198.51.100.9", "bus.example": "203.0.113.5"}
	b := &proxyBypass{
		lookup: func(_ context.Context, _, host string) ([]netip.Addr, error) {
			addr, err := netip.ParseAddr(names[host])
			if err != nil {
				return nil, errors.New("no such host")
			}
			return []netip.Addr{netip.AddrFrom16(addr.As16())}, nil // The resolver, too, maps IPv4 addresses.
		},
		subnets: func() ([]net.Addr, error) {
			return []net.Addr{&net.IPNet{IP: net.IPv4(198, 51, 100, 7), Mask: net.CIDRMask(24, 32)}}, nil
		},
	}
	for host, want := range map[string]bool{
		"peer": true, "till.local": true, "Till.Home.Arpa.": true, "host.docker.internal": true,
		"10.77.0.2": true, "172.18.0.3": true, "192.168.1.10": true, "100.100.1.1": true, "fd00::1": true, "fe80::1%eth0": true,
		"198.51.100.9": true, "till.shop.example": true, "lab.campus.example": true,
		"203.0.113.5": false, "2001:db8::1": false, "bus.example": false, "unknown.example": false, "local.example": false,
	} {
		for range 2 { // The second answer may be a remembered one.
			if got := b.onLAN(t.Context(), host); got != want {
				t.Errorf("%s is on the LAN: %v, want %v", host, got, want)
			}
		}
	}
}

// The standard library reads the proxy variables once, so the test runs in a process of its own.
func TestOnlyRequestsBeyondTheLANGoToTheProxy(t *testing.T) {
	const isChild = "HEARSAY_TEST_PROXY"
	if os.Getenv(isChild) == "" {
		child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
		child.Env = append(os.Environ(), isChild+"=1")
		if out, err := child.CombinedOutput(); err != nil {
			t.Fatalf("%v:\n%s", err, out)
		}
		return
	}
	var proxied, direct atomic.Int32
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		proxied.Add(1)
		w.WriteHeader(http.StatusBadGateway)
	}))
	defer proxy.Close()
	for name, value := range map[string]string{"HTTP_PROXY": proxy.URL, "HTTPS_PROXY": proxy.URL, "NO_PROXY": "localhost"} {
		t.Setenv(name, value)
	}
	// The test dials nothing but its own proxy.
	dial := func(ctx context.Context, network, addr string) (net.Conn, error) {
		if addr != proxy.Listener.Addr().String() {
			direct.Add(1)
			return nil, errors.New("no route")
		}
		return (&net.Dialer{}).DialContext(ctx, network, addr)
	}
	transport := &http.Transport{Proxy: http.ProxyFromEnvironment, DialContext: dial}
	defer transport.CloseIdleConnections()
	http.DefaultTransport = transport
	directTransport.DialContext = dial

	key, err := keys.Parse(keys.Generate())
	if err != nil {
		t.Fatal(err)
	}
	for _, ring := range []*keys.Ring{nil, keys.New(key)} {
		for addr, wantProxied := range map[string]int32{"peer:7070": 0, "10.77.0.2:7070": 0, "203.0.113.5:7070": 1} {
			if _, err := NewClient(addr).Keyed(ring).Status(t.Context()); err == nil {
				t.Errorf("%s has answered", addr)
			}
			if p, d := proxied.Swap(0), direct.Swap(0); p != wantProxied || d != 1-wantProxied {
				t.Errorf("%s, with a key %v: %d requests went to the proxy and %d directly", addr, ring != nil, p, d)
			}
		}
	}
}
