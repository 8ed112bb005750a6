package integration_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/moby/moby/api/pkg/stdcopy"
	mobynet "github.com/moby/moby/api/types/network"
	"github.com/moby/moby/client"
	"github.com/testcontainers/testcontainers-go"
	tcexec "github.com/testcontainers/testcontainers-go/exec"
	"github.com/testcontainers/testcontainers-go/network"
	"golang.org/x/sync/errgroup"

	"hearsay/lab/labtest"
	"hearsay/lab/tchearsay"
)

// containersAtOnce is how many containers of one test start or end concurrently.
const containersAtOnce = 4

// lan is a Docker network and the containers on it. Testcontainers creates them, and removes them when the test ends.
type lan struct {
	t       *testing.T
	network *testcontainers.DockerNetwork

	mu         sync.Mutex
	containers []testcontainers.Container
}

func newLAN(t *testing.T) *lan {
	t.Helper()
	needDocker(t)
	nw, err := network.New(t.Context())
	must(t, "create a network", err)
	l := &lan{t: t, network: nw}
	t.Cleanup(l.remove)
	return l
}

func (l *lan) removeLater(c testcontainers.Container) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.containers = append(l.containers, c)
}

func (l *lan) remove() {
	// Nothing is checked from here on, so no container gets time to flush its spans or to say goodbye.
	terminate := func(c testcontainers.Container) error {
		return testcontainers.TerminateContainer(c, testcontainers.StopTimeout(0))
	}
	if err := forEachContainer(l.containers, terminate); err != nil {
		l.t.Error(err)
	}
	reportCleanup(l.t, l.network.Remove(context.Background()))
}

// start starts a mesh of n peers on a network of their own. A flag is written as links=2.
func start(t *testing.T, n int, flags ...string) *mesh {
	t.Helper()
	return newLAN(t).mesh(n, withFlags(flags))
}

func withFlags(flags []string) testcontainers.ContainerCustomizer {
	var args []string
	for _, flag := range flags {
		args = append(args, "--"+flag)
	}
	return testcontainers.WithCmdArgs(args...)
}

// mesh has Testcontainers start n peers, and the lab adopt them.
func (l *lan) mesh(n int, options ...testcontainers.ContainerCustomizer) *mesh {
	l.t.Helper()
	options = append(options, testcontainers.WithCmdArgs("--quiet")) // The lab reads each delivery from the peer's API.
	peers, err := tchearsay.RunMesh(l.t.Context(), peer.image(l.t), n, l.network, options...)
	for _, p := range peers {
		l.removeLater(p)
	}
	tchearsay.ExplainFailure(l.t, peers...)
	must(l.t, "start the peers", err)
	m := observed(l.t, labtest.Adopt(l.t, idsOf(peers)...))
	m.lan = l
	m.options = options
	m.started = peers
	return m
}

func idsOf(peers []*tchearsay.Container) (ids []string) {
	for _, p := range peers {
		ids = append(ids, p.GetContainerID())
	}
	return ids
}

func peerName(number int) string { return fmt.Sprintf("peer-%d", number) }

// Add starts n more peers, and returns their numbers.
func (m *mesh) Add(n int) []int {
	m.t.Helper()
	if m.lan == nil {
		return m.Mesh.Add(n)
	}
	image := peer.image(m.t)
	var numbers []int
	for range n {
		m.started = append(m.started, nil)
		numbers = append(numbers, len(m.started))
	}
	must(m.t, "start more peers", forEachContainer(numbers, func(number int) error {
		name := peerName(number)
		p, err := tchearsay.Run(m.t.Context(), image, append(slices.Clone(m.options),
			network.WithNetwork([]string{name, "peer"}, m.lan.network),
			testcontainers.WithEnv(map[string]string{"PEER_NAME": name}),
		)...)
		m.lan.removeLater(p)
		m.started[number-1] = p
		return err
	}))
	return m.Adopt(idsOf(m.started[len(m.started)-n:])...)
}

// Restart starts peers again that have ended.
func (m *mesh) Restart(peers ...int) {
	m.t.Helper()
	if m.lan == nil {
		m.Mesh.Restart(peers...)
		return
	}
	for _, number := range peers {
		p := m.started[number-1]
		must(m.t, "start "+peerName(number)+" again", p.Start(m.t.Context()))
		m.Adopt(p.GetContainerID())
	}
}

// disconnect takes a peer's network interface away.
func (m *mesh) disconnect(peer int) {
	m.t.Helper()
	options := client.NetworkDisconnectOptions{Container: m.started[peer-1].GetContainerID()}
	_, err := engine.Client.NetworkDisconnect(m.t.Context(), m.lan.network.ID, options)
	must(m.t, "disconnect "+peerName(peer), err)
}

// connect gives a disconnected peer a new interface.
func (m *mesh) connect(peer int) {
	m.t.Helper()
	options := client.NetworkConnectOptions{
		Container:      m.started[peer-1].GetContainerID(),
		EndpointConfig: &mobynet.EndpointSettings{Aliases: []string{peerName(peer), "peer"}},
	}
	_, err := engine.Client.NetworkConnect(m.t.Context(), m.lan.network.ID, options)
	must(m.t, "connect "+peerName(peer), err)
}

// exec runs a command in a peer's container, and returns its standard output.
func (m *mesh) exec(peer int, env []string, command ...string) string {
	m.t.Helper()
	what := strings.Join(command, " ")
	code, output, err := m.started[peer-1].Exec(m.t.Context(), command, tcexec.WithEnv(env))
	must(m.t, what, err)
	var stdout, stderr strings.Builder
	_, err = stdcopy.StdCopy(&stdout, &stderr, output)
	must(m.t, what, err)
	if code != 0 {
		m.t.Fatalf("%s: exit code %d:\n%s", what, code, stderr.String())
	}
	return stdout.String()
}

// forEachContainer calls do for all, for containersAtOnce at a time, and returns the first error.
func forEachContainer[T any](all []T, do func(T) error) error {
	var calls errgroup.Group
	calls.SetLimit(containersAtOnce)
	for _, one := range all {
		calls.Go(func() error { return do(one) })
	}
	return calls.Wait()
}
