package labtest_test

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/internal/nightly"
	"hearsay/lab/internal/fleet"
	"hearsay/lab/labtest"
	"hearsay/peer/api"
	"hearsay/peer/node"
)

const patience = time.Minute

func start(t *testing.T, cfg node.Config) *node.Node {
	t.Helper()
	n, err := node.Start(cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = n.Close() }) // a cut may hold its last messages
	return n
}

func wantHeard(t *testing.T, m *labtest.Mesh, id string, want ...int) {
	t.Helper()
	if got := m.Heard(id); !slices.Equal(got, want) {
		t.Errorf("the message is at %v, want %v", got, want)
	}
}

func wantText(t *testing.T, got, want string) {
	t.Helper()
	if !strings.Contains(got, want) {
		t.Errorf("it says %q, want %q", got, want)
	}
}

func TestAMemberIsCutPausedAndDelayedLikeAPeer(t *testing.T) {
	nightly.Long(t)
	t.Parallel()
	m := labtest.Start(t, 2, labtest.Flag("key-file", keyFile(t)))
	shop, cfg := m.Member("shop")
	n := start(t, cfg)
	m.WaitMeshed(patience)

	m.Partition([]int{1}, []int{2, shop})
	far := m.Say(1, "on the far side")
	near, err := n.Publish(t.Context(), []byte("on its own side"))
	if err != nil {
		t.Fatal(err)
	}
	m.WaitMeshed(patience)
	wantHeard(t, m, far, 1)
	wantHeard(t, m, near.ID(), 2, shop)
	m.Heal()
	m.WaitHeard(far, patience)
	m.WaitHeard(near.ID(), patience)
	m.WaitMeshed(patience)

	m.Pause(shop)
	id := m.Set(1, "state", "paused")
	m.WaitValue("state", "paused", patience)
	wantHeard(t, m, id, 1, 2)
	brief, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	if _, err := n.Status(brief); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("a paused node answers: %v", err)
	}
	m.Resume(shop)
	m.WaitHeard(id, patience)

	const late = 150 * time.Millisecond
	m.Delay(late, 0, shop)
	begun := time.Now()
	m.WaitHeard(m.Say(shop, "late"), patience)
	if took := time.Since(begun); took < late {
		t.Errorf("with a delay of %v it took %v", late, took)
	}
}

func TestAMemberEndsAndStartsAgain(t *testing.T) {
	t.Parallel()
	m := labtest.Start(t, 2)
	shop, cfg := m.Member("shop")
	bad := cfg
	bad.Links = -1
	if _, err := node.Start(bad); !errors.As(err, new(*node.ConfigError)) {
		t.Errorf("a bad Config: %v", err)
	}
	bad = cfg
	bad.Listen = ":0"
	if _, err := node.Start(bad); err == nil || !strings.Contains(err.Error(), "Listen") {
		t.Errorf("another address: %v", err)
	}
	bad = cfg
	bad.Network = struct{ node.Network }{cfg.Network}
	if _, err := node.Start(bad); err == nil || !strings.Contains(err.Error(), "cannot be wrapped") {
		t.Errorf("a wrapped Network: %v", err)
	}

	first := start(t, cfg)
	if _, err := node.Start(cfg); err == nil || !strings.Contains(err.Error(), "running already") {
		t.Errorf("a second node: %v", err)
	}
	m.WaitMeshed(patience)
	m.Pause(shop)
	m.Kill(shop)
	<-first.Done()
	wantText(t, failure(t, m, func(m *labtest.Mesh) { m.Restart(shop) }), "call node.Start with its Config")

	if err := start(t, cfg).Close(); err != nil {
		t.Error(err)
	}
	start(t, cfg)
	m.WaitMeshed(patience)
	id := m.Say(1, "to its third run")
	m.WaitHeard(id, patience)
	wantHeard(t, m, id, 1, 2, shop)
	if p, _ := fleet.Find(m.Peers(), shop); p.Run != 3 || p.Name != "shop" {
		t.Errorf("the member is %+v", p)
	}
}

func TestTopicsValuesAndTheAPI(t *testing.T) {
	t.Parallel()
	m := labtest.Start(t, 1)
	shop, cfg := m.Member("shop")
	start(t, cfg)
	m.WaitMeshed(patience)
	m.Set(1, "prices/milk", "1.09")
	m.Send(shop, node.Post{Topic: "prices/tea", Keep: true, Text: []byte("2.50")})
	m.WaitValue("prices/milk", "1.09", patience)
	m.WaitValue("prices/tea", "2.50", patience)
	for _, peer := range []int{1, shop} {
		values, err := api.NewClient(m.API(peer)).Values(t.Context(), "prices/tea")
		if err != nil || len(values) != 1 || values[0].Text != "2.50" {
			t.Errorf("the API of peer %d has %v: %v", peer, values, err)
		}
	}
	m.Set(shop, "prices/milk", "")
	m.WaitValue("prices/milk", "", patience)
	if got := m.Values(1); !maps.Equal(got, map[string]string{"prices/tea": "2.50"}) {
		t.Errorf("the values are %v", got)
	}
	wantText(t, failure(t, m, func(m *labtest.Mesh) { m.WaitValue("prices/tea", "3", 0, shop) }), `shop has the value "2.50"`)
	wantText(t, failure(t, m, func(m *labtest.Mesh) { m.API(9) }), "no peer 9")
}
