package bridge

import (
	"strings"
	"testing"

	"hearsay/internal/core/mqtt/packet"
	"hearsay/peer/mqtt/internal/refusal"
	"hearsay/peer/mqtt/internal/transport"
)

// useProxy replaces the proxy settings of the environment for one test.
func useProxy(t *testing.T, url, exceptions string) {
	t.Setenv("https_proxy", "")
	t.Setenv("no_proxy", "")
	t.Setenv("HTTPS_PROXY", url)
	t.Setenv("NO_PROXY", exceptions)
}

func TestTheEnvironmentChoosesTheProxy(t *testing.T) {
	const bad = "an error"
	for _, c := range []struct{ url, exceptions, addr, want string }{
		{"", "", "tls://hq.test:8883", ""},
		{"http://proxy.test:3128/", "", "tls://hq.test:8883", "proxy.test:3128"},
		{"proxy.test", "other.test", "wss://hq.test:443", "proxy.test:80"},
		{"https://u:hunter2@proxy.test", "", "wss://hq.test:443", "proxy.test:443"},
		{"proxy.test", "", "hq.test:1883", ""},
		{"proxy.test", "", "tls://127.0.0.1:8883", ""},
		{"proxy.test", "other.test,.test", "tls://hq.test:8883", ""},
		{"proxy.test", "192.0.2.0/24", "tls://192.0.2.1:8883", ""},
		{"socks5://proxy.test", "hq.test", "tls://hq.test:8883", ""},
		{"socks5://u:hunter2@proxy.test", "", "tls://hq.test:8883", bad},
		{"http://u:hunter2#@proxy.test", "", "tls://hq.test:8883", bad},
		{"http://u:12/hunter2@proxy.test", "", "tls://hq.test:8883", bad},
	} {
		useProxy(t, c.url, c.exceptions)
		a, err := transport.ParseAddress(c.addr)
		must(t, err)
		p, err := proxyFor(a)
		got := p.String()
		if err != nil && !strings.Contains(err.Error(), "hunter2") {
			got = bad
		}
		if got != c.want {
			t.Errorf("%+v: got %q and %v", c, got, err)
		}
	}
}

func TestAProxyIsBypassedLastUnlessTheBridgeReturnsThatWay(t *testing.T) {
	targets := []target{{dialAt: "a"}, {dialAt: "A", fallback: true}, {dialAt: "b"}, {dialAt: "B", fallback: true}}
	for _, c := range []struct {
		last    target
		returns bool
		want    string
	}{{target{}, false, "abAB"}, {targets[0], false, "baAB"}, {targets[2], true, "baBA"}, {targets[1], true, "AbaB"}, {targets[3], false, "abAB"}} {
		got := ""
		for _, next := range (&dialer{last: c.last}).inOrder(targets, c.returns) {
			got += next.dialAt
		}
		if got != c.want {
			t.Errorf("after %q, with a return %v: got %s, want %s", c.last.dialAt, c.returns, got, c.want)
		}
	}
}

func TestTheRefusalByAPeerIsNotTakenForThatOfAForeignBroker(t *testing.T) {
	// These are the words of every release.
	own := refusal.New(refusal.CauseUnsupported, packet.Unacceptable, "the bridge is of this very site: give it another address")
	if (&connectRefusal{own.Reason, own.Properties()}).mayBlameUserProperties() {
		t.Error("the refusal by a peer is taken for that of a foreign broker")
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
