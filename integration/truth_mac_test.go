package integration_test

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// restartWithNewMAC restarts a peer during a partition, while the lab cannot react. Docker 28 gives
// it a new MAC address then. To cover older engines too, a container with another MAC address first
// takes the peer's IP address. It must reach the peer near, but not the peer far.
func (a *audit) restartWithNewMAC(peer, near, far int) {
	t := a.t
	t.Helper()
	reach := func(other int) func() error {
		id := a.createWithNewMAC(t, a.container(other)+":7070")
		return func() error {
			_, err := a.docker.run(t.Context(), "docker", "start", "--attach", id)
			return err
		}
	}
	reachNear := reach(near)
	reachFar := reach(far)
	logged := a.labLog()
	a.do("pause", "lab")
	a.docker.must(t, "docker", "kill", a.container(peer))
	a.docker.must(t, "docker", "wait", a.container(peer))
	eventually(t, patience, "the new MAC address reaches its own side", reachNear)
	if reachFar() == nil {
		t.Error("a new MAC address crosses the partition")
	}
	a.docker.must(t, "docker", "start", a.container(peer))
	a.do("unpause", "lab")
	news := func() string { return strings.TrimPrefix(a.labLog(), logged) }
	awaitLogLine(t, news, peerName(peer)+" joined")
}

// createWithNewMAC creates a container that asks the peer at an address for its health. It calls
// the engine's API itself, because current clients cannot set a MAC address on an old engine.
func (a *audit) createWithNewMAC(t *testing.T, address string) (id string) {
	t.Helper()
	const format = `{"Image": %q, "Cmd": ["health", "--via", %q], "MacAddress": "02:00:00:00:00:28",
		"HostConfig": {"NetworkMode": %q}}`
	body := strings.NewReader(fmt.Sprintf(format, peer.image(t), address, a.project+"_default"))
	dial := func(ctx context.Context, _, _ string) (net.Conn, error) { return engine.Client.Dialer()(ctx) }
	client := http.Client{Transport: &http.Transport{DialContext: dial, DisableKeepAlives: true}, Timeout: patience}
	response, err := client.Post("http://docker/containers/create", "application/json", body)
	require.NoError(t, err)
	answer, err := io.ReadAll(response.Body)
	require.NoError(t, err)
	require.NoError(t, response.Body.Close())
	require.Equal(t, http.StatusCreated, response.StatusCode, string(answer))
	var created struct{ ID string }
	require.NoError(t, json.Unmarshal(answer, &created))
	t.Cleanup(func() { a.docker.always(t, "docker", "rm", "--force", created.ID) })
	return created.ID
}
