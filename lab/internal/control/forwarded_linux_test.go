package control

import (
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"
)

// Rootless Podman forwards a published port from inside the container, so its connections come from the container's address.
func TestAPortThatIsForwardedInsideTheContainer(t *testing.T) {
	here := net.TCPAddrFromAddrPort(netip.MustParseAddrPort("10.89.0.5:7700"))
	for _, test := range []struct {
		name, remote, host string
		private            bool
		refusal            string
	}{
		{name: "a browser on the machine", remote: "10.89.0.5:40000", host: "127.0.0.1:7700"},
		{name: "on a socket for both families", remote: "[::ffff:10.89.0.5]:40000", host: "localhost:7700"},
		{name: "another container", remote: "10.89.0.6:40000", host: "127.0.0.1:7700", refusal: "only from the machine that it runs on"},
		{name: "another website", remote: "10.89.0.5:40000", host: "evil.example", refusal: "call it as localhost"},
		{name: "a socket that is not this user's", remote: "10.89.0.5:40000", host: "localhost", private: true, refusal: "another user's"},
	} {
		s := &Server{cfg: Config{Listen: netip.IPv4Unspecified(), Private: test.private}, gates: func() []netip.Addr { return nil }}
		r := httptest.NewRequestWithContext(context.WithValue(t.Context(), http.LocalAddrContextKey, here), "GET", "/", nil)
		r.RemoteAddr = test.remote
		r.Host = test.host
		err := s.allows(r)
		if (err == nil) != (test.refusal == "") || err != nil && !strings.Contains(err.Error(), test.refusal) {
			t.Errorf("%s: the refusal is %v, want %q", test.name, err, test.refusal)
		}
	}
}
