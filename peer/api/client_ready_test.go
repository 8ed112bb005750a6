package api

import (
	"testing"
	"time"

	"hearsay/internal/testkit"
)

func TestReadyCountsTheNeighbors(t *testing.T) {
	t.Parallel()
	first, s := serve(t)
	client := NewClient(s.Addr())
	if links, _ := client.Ready(t.Context()); links != 0 {
		t.Errorf("a peer that is alone reports %d neighbors", links)
	}
	serve(t, first.Addr().String())
	testkit.Eventually(t, 10*time.Second, "the peer reports its neighbor", func() bool {
		links, err := client.Ready(t.Context())
		return err == nil && links == 1
	})
}
