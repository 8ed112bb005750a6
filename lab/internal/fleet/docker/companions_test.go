package docker_test

import (
	"encoding/json"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"hearsay/internal/testkit"
	"hearsay/lab/internal/fleet"
	"hearsay/lab/labtest"
	"hearsay/peer/node"
)

// services are users' containers in a compose project of four peers. They are removed with it.
type services struct {
	t       *testing.T
	docker  *client.Client
	mesh    *labtest.Mesh
	project string
}

const servicesWait = time.Minute

// start runs a peer that the lab does not know, in the project's network or in that of another container.
func (s services) start(name, network, beside string, flags ...string) (id string) {
	s.t.Helper()
	labels := map[string]string{"com.docker.compose.project": s.project, "com.docker.compose.service": name}
	if beside != "" {
		labels["hearsay.lab.beside"] = beside
	}
	created, err := s.docker.ContainerCreate(s.t.Context(), client.ContainerCreateOptions{
		Name:       s.project + "-" + name,
		Config:     &container.Config{Image: image(s.t), Labels: labels, Cmd: append(flags, "--name="+name), Env: []string{"PEER_HTTP=127.0.0.1:7071"}, OpenStdin: true},
		HostConfig: &container.HostConfig{NetworkMode: container.NetworkMode(network), CapDrop: []string{"ALL"}},
	})
	if err == nil {
		_, err = s.docker.ContainerStart(s.t.Context(), created.ID, client.ContainerStartOptions{})
	}
	if err != nil {
		s.t.Fatal(err)
	}
	return created.ID
}

func (s services) until(what string, so func() bool) {
	s.t.Helper()
	if !testkit.Poll(servicesWait, so) {
		s.t.Fatalf("%s: not within %v; the visitors are %+v", what, servicesWait, s.mesh.Visitors())
	}
}

func (s services) visitor(name string) (number int) {
	s.t.Helper()
	s.until(name+" is seen", func() bool {
		all := s.mesh.Visitors()
		i := slices.IndexFunc(all, func(p fleet.Peer) bool { return p.Name == name && p.Alive })
		if i >= 0 {
			number = all[i].Number
		}
		return i >= 0
	})
	return number
}

// delivered is how many messages the peer in a user's container has delivered.
func (s services) delivered(id string) uint64 {
	s.t.Helper()
	out, err := exec.CommandContext(s.t.Context(), "docker", "exec", id, "/peer", "status").Output()
	var status node.Status
	if err != nil || json.Unmarshal(out, &status) != nil {
		s.t.Fatalf("the status of a service: %v: %s", err, out)
	}
	return status.Messages.Delivered
}

// cutWithServices is a part of TestAttachToCompose. It leaves the network whole, and removes the services.
func cutWithServices(t *testing.T, c *client.Client, m *labtest.Mesh, project string, peers []string) {
	s := services{t, c, m, project}
	sidecar := s.start("sidecar", "container:"+peers[2], "")
	labelled := s.start("labelled", project, "peer-4")
	free := s.start("free", project, "")
	s.visitor("sidecar")
	s.visitor("free")
	err := m.Fleet.Do(t.Context(), fleet.Split([]int{1, 2, s.visitor("labelled")}, []int{3, 4}))
	if err == nil || !strings.Contains(err.Error(), "labelled is beside peer-4") {
		t.Errorf("a cut between a service and its peer: %v", err)
	}

	m.Partition([]int{1, 2}, []int{3, 4})
	first := m.Say(1, "on the first side")
	second := m.Say(3, "on the second side")
	m.Say(3, "and another")
	m.WaitMeshed(servicesWait)
	for id, want := range map[string]uint64{free: 1, sidecar: 2, labelled: 2} {
		s.until("a service has the messages of its side", func() bool { return s.delivered(id) >= want })
		if got := s.delivered(id); got != want {
			t.Errorf("a service has %d messages, want the %d of its side", got, want)
		}
	}
	if a, b := m.Heard(first), m.Heard(second); slices.Max(a) > 2 || slices.Min(b) < 3 {
		t.Errorf("through the cut they came to %v and %v", a, b)
	}
	m.Heal()
	m.WaitHeard(first, servicesWait)
	m.WaitHeard(second, servicesWait)
	for _, id := range []string{free, sidecar, labelled} {
		s.until("a service has all messages", func() bool { return s.delivered(id) == 3 })
	}
	for _, id := range []string{free, sidecar, labelled} {
		if _, err := c.ContainerRemove(t.Context(), id, client.ContainerRemoveOptions{Force: true}); err != nil {
			t.Error(err)
		}
	}
	m.WaitMeshed(servicesWait)
}
