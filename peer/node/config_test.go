package node

import (
	"net/netip"
	"testing"
)

// A peer that looks for others on this machine only is not to be reached from elsewhere.
func TestListenOnLoopback(t *testing.T) {
	for _, listen := range []string{"", ":0"} {
		n, err := Start(Config{Listen: listen, Interfaces: []string{"lo"}, Group: netip.MustParseAddrPort("239.255.77.78:49170")})
		if err != nil {
			t.Fatal(err)
		}
		defer n.Close()
		if !n.Addr().Addr().IsLoopback() {
			t.Errorf("with Listen %q it listens on %v", listen, n.Addr())
		}
	}
}

func TestAPeerServesAsManyLinksAsItOpens(t *testing.T) {
	for serve, valid := range map[int]bool{3: false, 4: true, 5: true} {
		cfg := Config{Links: 4, Serve: serve}
		if err := cfg.Check(); (err == nil) != valid {
			t.Errorf("with 4 links and room for %d, the error is %v", serve, err)
		}
	}
}
