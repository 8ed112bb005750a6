package cli

import (
	"testing"
	"time"

	"github.com/alecthomas/kong"

	"hearsay/peer/cli/internal/cmd/run"
)

func TestFlagsAsPeopleTypeThem(t *testing.T) {
	t.Setenv("PEER_HISTORY", "on")
	t.Setenv("PEER_QUIET", "OFF")
	t.Setenv("PEER_LOG_LEVEL", "WARNING")
	var c run.Cmd
	parser, err := kong.New(&c, kong.DefaultEnvars("PEER"), Units())
	if err != nil {
		t.Fatal(err)
	}
	if _, err := parser.Parse([]string{"--retain", "1d", "--retain-bytes", "1.5 GiB", "--json"}); err != nil {
		t.Fatal(err)
	}
	if c.Retain != 24*time.Hour || *c.RetainBytes != 3<<29 || !c.History || c.Quiet || !c.JSON || c.LogLevel != "warn" {
		t.Errorf("the flags are read as %+v", c)
	}
}
