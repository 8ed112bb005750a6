package bridge

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"hearsay/internal/testkit"
	"hearsay/peer/mqtt/internal/mqtttest"
	"hearsay/peer/node"
)

func TestTooManyFiltersAreBlamedOnTheirDirection(t *testing.T) {
	var filters []string
	for i := range node.MaxFilters + 1 {
		filters = append(filters, fmt.Sprint("sales/", i))
	}
	for field, cfg := range map[string]Config{
		"Out": {Out: filters, In: []string{"prices/#"}},
		"In":  {Out: []string{"prices/#"}, In: filters},
	} {
		cfg.Addrs = []string{"127.0.0.1:1883"}
		cfg.ID = "shop7"
		err := cfg.Check()
		if bad, ok := errors.AsType[*node.ConfigError](err); !ok || bad.Field != field {
			t.Errorf("too many filters in %s: got %v, want an error for that field", field, err)
		}
	}
}

// The first name is that of releases 0.6.0 and 0.7.0, whose positions are stored under it.
func TestABridgeIsNamedAfterItsFirstAddressUnlessItHasAName(t *testing.T) {
	const refused = ""
	for name, want := range map[string]string{
		"":                          "bridge/shop7@hq1:443",
		"hq":                        "bridge/shop7@hq",
		"old:8883":                  "bridge/shop7@old:8883",
		"bridge/shop7@old:8883":     "bridge/shop7@old:8883",
		"bridge/shop7@[::1]:1883":   "bridge/shop7@[::1]:1883",
		"bridge/shop8@old:8883":     refused,
		"shop7@old:8883":            refused,
		"bridge/shop7@":             refused,
		"tls://old:8883":            refused,
		"old:8883,other:8883":       refused,
		"two\nlines":                refused,
		strings.Repeat("long", 100): refused,
	} {
		cfg := Config{Addrs: []string{"tls://hq2:8883", "hq1:8883", "wss://hq1/mqtt"}, User: "shop7", Name: name, Out: []string{"sales/#"}}
		s, err := cfg.settings()
		bad, _ := errors.AsType[*node.ConfigError](err)
		if want == refused && (bad == nil || bad.Field != "Name") || want != refused && (err != nil || s.group != want) {
			t.Errorf("%q: got %+v and %v, want %q", name, s, err, want)
		}
	}
}

func TestAWebSocketAddressHasDefaultsAndShowsNoQuery(t *testing.T) {
	for text, want := range map[string]string{
		"wss://hq":                      "wss://hq:443 /mqtt",
		" wss://hq:8884/":               "wss://hq:8884 /",
		"wss://[::1]/a%20b?token=a%2Fb": "wss://[::1]:443 /a%20b?token=a%2Fb",
		"wss://hq?token=1":              "wss://hq:443 /mqtt?token=1",
		"wss://hq:70000?token=1":        "",
		"wss:///mqtt?token=1":           "",
		"tls://hq:8883/mqtt?token=1":    "",
	} {
		list, err := (&Config{Addrs: []string{text}}).parseAddrs()
		switch {
		case err != nil && (want != "" || strings.Contains(err.Error(), "token")):
			t.Errorf("%s: %v", text, err)
		case err == nil && list[0].String()+" "+list[0].Resource != want:
			t.Errorf("%s: got %v %s, want %q", text, list[0], list[0].Resource, want)
		}
	}
}

func TestABridgeReadsItsFilesAsTheyAreSaved(t *testing.T) {
	cert, key := mqtttest.SelfSigned(t, "shop7")
	certs := testkit.SavedFiles(t, testkit.FileText(t, cert))
	keys := testkit.SavedFiles(t, testkit.FileText(t, key))
	for form, password := range testkit.SavedFiles(t, "zwölf\n") {
		cfg := Config{PasswordFile: password, CA: certs[form], Cert: certs[form], Key: keys[form]}
		if got, err := cfg.readSecrets(); err != nil || got.password != "zwölf" {
			t.Errorf("%s: the password is %q (%v)", form, got.password, err)
		}
	}
}
