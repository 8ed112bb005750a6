package tchearsay

import (
	"context"
	"testing"

	"github.com/moby/moby/client"
	"github.com/testcontainers/testcontainers-go"

	"hearsay/internal/evidence"
)

// ExplainFailure makes a test explain itself if it fails. The test then prints each peer's links as
// they are at this call, and as they are after the failure. It keeps the logs of all containers on the
// peers' networks. If one of them publishes Jaeger's port 16686, it also keeps the traces, as a file
// that Jaeger's page opens.
//
// The files go to a new folder in $HEARSAY_EVIDENCE, or else in the temporary folder. A test that
// passes leaves nothing.
//
// Call it after [testcontainers.CleanupContainer], so that it collects before the containers are
// removed. Call it before you check the error of [RunMesh], to explain a mesh that does not form.
func ExplainFailure(t testing.TB, peers ...*Container) {
	t.Helper()
	scene := evidence.Scene{Test: t.Name()}
	networks := make(client.Filters)
	for _, peer := range peers {
		if peer == nil {
			continue
		}
		scene.Host = peer.host
		scene.Before = append(scene.Before, peer.links(t.Context()))
		scene.Select = append(scene.Select, make(client.Filters).Add("id", peer.GetContainerID()))
		names, _ := peer.Networks(t.Context()) // Without them, the peers' own logs are still kept.
		for _, name := range names {
			if name != "bridge" && name != "host" { // Those have unrelated containers.
				networks.Add("network", name)
			}
		}
	}
	if len(networks) > 0 {
		scene.Select = append(scene.Select, networks)
	}
	t.Cleanup(func() {
		t.Helper()
		if !t.Failed() || len(scene.Select) == 0 {
			return
		}
		docker, err := testcontainers.NewDockerClientWithOpts(context.Background())
		if err != nil {
			t.Logf("no evidence was kept: %v", err)
			return
		}
		defer func() { _ = docker.Close() }() // It only closes idle connections.
		scene.Docker = docker
		t.Log("\n" + scene.Report())
	})
}

func (c *Container) links(ctx context.Context) evidence.Peer {
	s, err := statusOf(ctx, c, c.host)
	if err != nil {
		return evidence.Peer{Name: c.GetContainerID(), Trouble: err.Error()}
	}
	p := evidence.Peer{Name: s.Name}
	for _, l := range s.Links {
		p.Links = append(p.Links, evidence.Link{Name: l.Name, Dir: l.Dir})
	}
	return p
}
