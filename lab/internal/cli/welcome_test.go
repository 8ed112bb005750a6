package cli

import (
	"strings"
	"testing"

	"hearsay/internal/nightly"
	"hearsay/internal/testkit"
	"hearsay/lab/internal/fleet"
	"hearsay/peer/api"
	"hearsay/peer/keys"
	"hearsay/peer/node"
)

func TestAWatchingLabSendsItsMessageOnlyIfAsked(t *testing.T) {
	testkit.Slow(t)
	nightly.Long(t)
	if apart(t) {
		return
	}
	t.Setenv("DOCKER_HOST", "tcp://127.0.0.1:1")
	for flag, first := range map[string]string{"--hello": "hello from the lab", "--hello=false": "the user's"} {
		at := startReplicas(t, func() *keys.Ring { return nil })
		client := api.NewClient(at[0])
		reader, err := client.Subscribe(t.Context(), node.ListenOptions{Topics: []string{helloTopic}})
		if err != nil {
			t.Fatal(err)
		}
		s := up(t, "--engine", "compose", "--peers-at", strings.Join(at, ","), "--peers", "3", "--stack", "shop", flag)
		s.wait("this mesh has no key")
		s.wait("all peers are linked to each other")
		// The lab's message may still be in flight, so only its absence needs a later message as proof.
		if flag != "--hello" {
			if _, err := client.Post(t.Context(), node.Post{Topic: helloTopic, Text: []byte(first)}, ""); err != nil {
				t.Fatal(err)
			}
		}
		if m, err := reader.Next(); err != nil || m.Text != first {
			t.Errorf("with %s, the first message is %+v (%v)", flag, m, err)
		}
		reader.Close()
		s.cancel()
		s.ends(0)
	}
}

func TestTheLogHasTheTracesOfTheFormationAndOfEachStepOfARestart(t *testing.T) {
	nightly.Long(t)
	if apart(t) {
		return
	}
	s := up(t, "--engine", "sim")
	s.wait("How the mesh formed: http://127.0.0.1:")
	want(t, "restart 2", "restarted")
	s.wait("stop 2. Trace: http://127.0.0.1:")
}

func TestTheKillCommandNamesThePeersOwnContainer(t *testing.T) {
	for name, want := range map[string]string{
		"peer-2":       "docker kill shop-peer-2",
		"c65ceb2f7cea": "docker kill c65ceb2f7cea",
		"peer-2; halt": "docker kill shop-peer-6",
	} {
		if got := killCommandFor("shop", fleet.Peer{Number: 6, Name: name}); got != want {
			t.Errorf("the command for %s is %q, want %q", name, got, want)
		}
	}
}
