package transport

import (
	"net/netip"
	"strings"
	"testing"

	"hearsay/internal/discovery"
)

func TestParseAdvertise(t *testing.T) {
	host := netip.MustParseAddr
	for text, want := range map[string]netip.AddrPort{
		"":                  {},
		":50000":            netip.AddrPortFrom(netip.Addr{}, 50000),
		"192.168.1.5":       netip.AddrPortFrom(host("192.168.1.5"), 0),
		"192.168.1.5:50000": netip.AddrPortFrom(host("192.168.1.5"), 50000),
		"fd00::5":           netip.AddrPortFrom(host("fd00::5"), 0),
		"[fd00::5]":         netip.AddrPortFrom(host("fd00::5"), 0),
		"[fd00::5]:50000":   netip.AddrPortFrom(host("fd00::5"), 50000),
	} {
		if got, err := ParseAdvertise(text); got != want || err != nil {
			t.Errorf("%q is %v, %v; want %v", text, got, err, want)
		}
	}
	for text, want := range map[string]string{
		":8000":             "ports 49152 to 65535",
		"192.168.1.5:":      "ports 49152 to 65535",
		"192.168.1.5:70000": "ports 49152 to 65535",
		"50000":             "such as",
		"shop.example":      "no DNS names",
		"0.0.0.0:50000":     "cannot dial 0.0.0.0",
		"239.1.1.1":         "cannot dial",
	} {
		if _, err := ParseAdvertise(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: the error is %v; want %q in it", text, err, want)
		}
	}
}

func TestAPortInTheJoinListIsExact(t *testing.T) {
	for list, want := range map[string]int{
		"":                          1,
		"a:49152, [fd00::5]:50000,": 1,
		"a":                         discovery.JoinPorts,
		"a:50000,fd00::5":           discovery.JoinPorts,
	} {
		if got := JoinPorts([]string{list}); got != want {
			t.Errorf("%q: %d ports, want %d", list, got, want)
		}
	}
}
