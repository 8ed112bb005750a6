package api

import (
	"log/slog"
	"testing"
)

func TestAllowedHosts(t *testing.T) {
	t.Parallel()
	n, _ := serve(t)
	l, err := Listen("127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s := ServeWith(n, l, slog.New(slog.DiscardHandler), Options{Hosts: Hosts{"peer", "bus.example:8080"}})
	defer s.Close()
	for _, test := range []struct {
		name    string
		headers []string
		want    int
	}{
		{"Node's fetch", []string{"Host", "Peer:7070", "Accept-Language", "*"}, 200},
		{"a proxy that keeps Host", []string{"Host", "bus.example:8080", "Origin", "http://bus.example:8080"}, 200},
		{"a proxy that drops the port", []string{"Host", "bus.example", "Origin", "http://bus.example:8080"}, 200},
		{"a proxy that replaces Host", []string{"Origin", "https://bus.example:8080"}, 200},
		{"a page at another port", []string{"Host", "bus.example:8080", "Origin", "http://bus.example:9090"}, 403},
		{"a page without an origin", []string{"Host", "peer", "Origin", "null"}, 403},
		{"another site's page", []string{"Host", "peer", "Sec-Fetch-Site", "cross-site"}, 403},
		{"a name that only begins so", []string{"Host", "peer.evil.example"}, 403},
	} {
		if code, body := do(t, "POST", s.URL()+"/messages", "hi", test.headers...); code != test.want {
			t.Errorf("%s: %d %s, want %d", test.name, code, body, test.want)
		}
	}
}

func TestHostsThatCannotMatchAreRefused(t *testing.T) {
	if err := (Hosts{"peer", "bus.example:8080", "[::1]:80"}).Check(); err != nil {
		t.Error(err)
	}
	for _, entry := range []string{"", ":80", "*", "*.example", "http://bus.example", "bus.example/", "a b", "a:b"} {
		if (Hosts{entry}).Check() == nil {
			t.Errorf("%q is taken for a host", entry)
		}
	}
}
