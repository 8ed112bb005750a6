package docker_test

import (
	"slices"
	"testing"
	"time"

	"github.com/moby/moby/client"

	"hearsay/internal/testkit"
	"hearsay/lab/internal/fleet/docker"
	"hearsay/lab/labtest"
)

// Peers 1 and 2 return in the other order, so that older engines give them each other's addresses too.
func TestPartitionAfterAReconnect(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	engine := engine(t)
	m := labtest.Containers(t, 4, labtest.Image(image(t)))
	m.WaitMeshed(30 * time.Second)
	m.Partition([]int{1, 2}, []int{3, 4}) // now there are helpers, which know the first interfaces
	m.Heal()

	network, _ := m.Fleet.(*docker.Fleet).Beside()
	peers := m.Peers()[:2]
	if peers[0].Addr < peers[1].Addr {
		slices.Reverse(peers)
	}
	container := func(name string) string { return network + "-" + name + "-1" }
	for _, p := range peers {
		if _, err := engine.NetworkDisconnect(t.Context(), network, client.NetworkDisconnectOptions{Container: container(p.Name)}); err != nil {
			t.Fatal(err)
		}
	}
	for _, p := range peers {
		if _, err := engine.NetworkConnect(t.Context(), network, client.NetworkConnectOptions{Container: container(p.Name)}); err != nil {
			t.Fatal(err)
		}
	}
	m.WaitHeard(m.Say(1, "back again"), time.Minute)

	m.Partition([]int{1, 3}, []int{2, 4})
	id := m.Say(1, "on this side")
	m.WaitMeshed(time.Minute)
	for deadline := time.Now().Add(time.Minute); len(m.Heard(id)) < 2 && time.Now().Before(deadline); {
		time.Sleep(50 * time.Millisecond)
	}
	if got := m.Heard(id); !slices.Equal(got, []int{1, 3}) {
		t.Errorf("the message came to %v, want 1 and 3", got)
	}
}
