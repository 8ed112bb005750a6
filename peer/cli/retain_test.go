package cli

import (
	"strings"
	"testing"
	"time"

	"github.com/alecthomas/kong"

	"hearsay/peer/cli/internal/cmd/run"
)

func TestOnlyABrokerOutsideTheLabGetsABrokersRetention(t *testing.T) {
	for flags, want := range map[string]struct {
		servesMQTT bool
		retain     time.Duration
	}{
		"":                                  {},
		"--mqtt none":                       {},
		"--mqtt 127.0.0.1:1883 --lab":       {},
		"--mqtt 127.0.0.1:1883":             {servesMQTT: true},
		"--mqtt 127.0.0.1:1883 --retain 1h": {servesMQTT: true, retain: time.Hour},
	} {
		var c run.Cmd
		parser, err := kong.New(&c, Units())
		if err != nil {
			t.Fatal(err)
		}
		if _, err := parser.Parse(strings.Fields(flags)); err != nil {
			t.Fatal(err)
		}
		cfg, err := c.Config(t.Context(), "")
		if err != nil || cfg.ServesMQTT != want.servesMQTT || cfg.Retain != want.retain {
			t.Errorf("%q gives ServesMQTT %v and Retain %v (%v), want %+v", flags, cfg.ServesMQTT, cfg.Retain, err, want)
		}
	}
}
