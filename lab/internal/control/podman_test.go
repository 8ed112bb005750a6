package control

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"testing"

	"github.com/stretchr/testify/require"
)

// labInContainer returns a lab whose name server gives *answer for Podman's forwarder, or fails if
// that is empty.
func labInContainer(answer *string) *Server {
	s := &Server{cfg: Config{Listen: netip.IPv4Unspecified()}, gates: func() []netip.Addr { return nil }}
	s.podman.lookup = func(_ context.Context, _, host string) ([]netip.Addr, error) {
		if host != "gateway.containers.internal." || *answer == "" {
			return nil, errors.New("no such host")
		}
		return []netip.Addr{netip.MustParseAddr(*answer)}, nil
	}
	return s
}

func requestFrom(t *testing.T, addr string) *http.Request {
	t.Helper()
	r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "http://127.0.0.1:7700/", nil)
	r.RemoteAddr = netip.AddrPortFrom(netip.MustParseAddr(addr), 40000).String()
	return r
}

func TestPodmansForwarderIsServedOnlyInAPodmanMachine(t *testing.T) {
	const forwarder = "192.168.127.1"
	for name, test := range map[string]struct {
		container, answer, from string
		served                  bool
	}{
		"a browser on the Mac":              {"podman", forwarder, forwarder, true},
		"on a socket for both families":     {"podman", "::ffff:" + forwarder, "::ffff:" + forwarder, true},
		"another container":                 {"podman", forwarder, "10.89.0.7", false},
		"a LAN's machine, with Podman":      {"podman", "", forwarder, false},
		"a LAN's machine, with Docker":      {"", forwarder, forwarder, false},
		"a name server that answers all":    {"podman", "192.0.2.7", forwarder, false},
		"the address that this one answers": {"podman", "192.0.2.7", "192.0.2.7", false},
	} {
		t.Setenv("container", test.container)
		err := labInContainer(&test.answer).allows(requestFrom(t, test.from))
		require.Equal(t, test.served, err == nil, "%s: %v", name, err)
	}
}

func TestAFailedLookupOfPodmansForwarderIsRepeatedAndASuccessIsKept(t *testing.T) {
	t.Setenv("container", "podman")
	answer := ""
	s := labInContainer(&answer)
	require.Error(t, s.allows(requestFrom(t, "192.168.127.1")))
	answer = "192.168.127.1"
	require.NoError(t, s.allows(requestFrom(t, "192.168.127.1")))
	answer = ""
	require.NoError(t, s.allows(requestFrom(t, "192.168.127.1")))
}

func TestARefusalNamesTheAddressAndARemedyThatWorks(t *testing.T) {
	s := labInContainer(new(string))
	err := s.allows(requestFrom(t, "::ffff:192.0.2.7"))
	require.ErrorContains(t, err, "came from 192.0.2.7")
	require.ErrorContains(t, err, "LAB_GATEWAY=192.0.2.7")

	s.cfg.Gateway = netip.MustParseAddr("192.0.2.7")
	require.NoError(t, s.allows(requestFrom(t, "::ffff:192.0.2.7")))
	require.Error(t, s.allows(requestFrom(t, "192.0.2.8")))
}
