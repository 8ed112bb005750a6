package settings

import (
	"strings"
	"testing"
)

func TestADoubtfulPathGetsAHint(t *testing.T) {
	for path, want := range map[string]string{
		`"/srv/d"`: "quotes", "'d'": "quotes", "/srv/d\r": "line end", "/srv/d # SSD": "comment", "/srv/d ": "space",
		"$HOME/d": "variable", "/srv/${SITE}": "variable", "off": "or --data none", "none": "exists already",
		"/srv/ann's data": "", "/srv/#1": "", "./off": "", "/srv/{name}": "",
	} {
		if got := pathDoubt("data", path); !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%q: got %q, want %q", path, got, want)
		}
	}
}
