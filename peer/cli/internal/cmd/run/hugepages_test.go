package run

import (
	"testing"

	"hearsay/peer/cli/internal/cmdflag"
)

func TestThePeerProgramUsesHugePages(t *testing.T) {
	c := Cmd{Group: "none", Links: 3, Serve: 6, Retain: 1, RetainBytes: new(cmdflag.ByteSize(1)), SyncEvery: 1}
	cfg, err := c.Config(t.Context(), "")
	if err != nil || !cfg.HugePages {
		t.Errorf("HugePages is %v (%v)", cfg.HugePages, err)
	}
}
