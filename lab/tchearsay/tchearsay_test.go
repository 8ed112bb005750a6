package tchearsay

import (
	"net/netip"
	"os/exec"
	"strings"
	"testing"

	"github.com/moby/moby/api/types/network"
	"github.com/stretchr/testify/require"
	"github.com/testcontainers/testcontainers-go"
)

// The tests that need Docker are in integration/module_test.go.

func TestNeitherProgramImportsTestcontainers(t *testing.T) {
	if testing.Short() {
		t.Skip("it runs go list")
	}
	out, err := exec.CommandContext(t.Context(), "go", "list", "-deps", "hearsay/peer", "hearsay/lab", "hearsay/lab/labtest").Output()
	require.NoError(t, err)
	imports := strings.Fields(string(out))
	require.Contains(t, imports, "hearsay/peer/node")
	for _, path := range imports {
		if path == "hearsay/lab/tchearsay" || strings.Contains(path, "testcontainers") {
			t.Errorf("a program or labtest imports %s, which only tests may link", path)
		}
	}
}

func TestOnlyPortsWithoutAnAddressAreBoundToLoopback(t *testing.T) {
	port := network.MustParsePort("7070/tcp")
	chosen := network.PortBinding{HostIP: netip.MustParseAddr("192.0.2.1")}
	for host, want := range map[string]netip.Addr{"localhost": netip.MustParseAddr("127.0.0.1"), "docker": {}} {
		ports := network.PortMap{port: {{HostPort: "0"}, chosen}}
		bindLocally(ports, host)
		require.Equal(t, []network.PortBinding{{HostIP: want, HostPort: "0"}, chosen}, ports[port], host)
	}
}

func TestDefaultsYieldToTheCallersOptions(t *testing.T) {
	type env = map[string]string
	type request = testcontainers.ContainerRequest
	lan := []string{"lan"}
	for name, test := range map[string]struct {
		request request
		want    env
	}{
		"no options":         {request{Env: env{}}, env{"PEER_GROUP": "none", "PEER_MQTT_ANONYMOUS": "true"}},
		"a network":          {request{Env: env{}, Networks: lan}, env{"PEER_MQTT_ANONYMOUS": "true"}},
		"a password flag":    {request{Env: env{}, Networks: lan, Cmd: []string{"--mqtt-passwords=/p"}}, env{}},
		"password variables": {request{Env: env{"PEER_MQTT_PASSWORDS": "/p"}, Networks: lan}, env{"PEER_MQTT_PASSWORDS": "/p"}},
	} {
		req := testcontainers.GenericContainerRequest{ContainerRequest: test.request}
		require.NoError(t, dependentDefaults(&req))
		require.Equal(t, test.want, req.Env, name)
	}
}

func TestAMeshHasFormedWhenItIsOneAndNoLinkCanBeAdded(t *testing.T) {
	// Each peer wants one link and accepts one. Its description is its ID, its root, and the peer that it has dialled.
	mesh := func(peers ...string) []status {
		all := make([]status, len(peers))
		for i, p := range peers {
			s := &all[i]
			s.ID = p[:1]
			s.Name = p[:1]
			s.Root = p[1:2]
			s.Slots.Links = 1
			s.Slots.Serve = 1
			if dialled := p[2:]; dialled != "" {
				other := &all[dialled[0]-'a']
				s.Slots.Out++
				other.Slots.In++
				s.Links = append(s.Links, link{ID: dialled})
				other.Links = append(other.Links, link{ID: s.ID})
			}
		}
		return all
	}
	require.NoError(t, formed(mesh("aa")))
	require.NoError(t, formed(mesh("aab", "ba")))
	require.NoError(t, formed(mesh("aab", "bac", "cad", "daa")))
	require.ErrorContains(t, formed(mesh("aab", "bac", "ca")), "c can still open a link to a")
	require.ErrorContains(t, formed(mesh("aab", "bac", "caa", "dde", "edf", "fdd")), "a and d are not in one mesh")
	oneSided := mesh("aab", "bac", "caa")
	oneSided[1].Links = oneSided[1].Links[1:]
	require.ErrorContains(t, formed(oneSided), "only one of a and b")
}
