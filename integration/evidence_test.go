package integration_test

import (
	"sync"
	"testing"

	"github.com/moby/moby/client"

	"hearsay/internal/evidence"
)

// goodLinks holds the peers of each compose project, as its test last saw them in order.
var goodLinks = struct {
	sync.Mutex
	of map[string][]evidence.Peer
}{of: map[string][]evidence.Peer{}}

func rememberLinks(project string, replicas []replica) {
	var peers []evidence.Peer
	for _, r := range replicas {
		p := evidence.Peer{Name: r.status.Name}
		for _, l := range r.status.Links {
			p.Links = append(p.Links, evidence.Link{Name: l.Name, Dir: l.Dir})
		}
		peers = append(peers, p)
	}
	goodLinks.Lock()
	defer goodLinks.Unlock()
	goodLinks.of[project] = peers
}

// explainProject does for a compose project what tchearsay.ExplainFailure does for a mesh.
func explainProject(t *testing.T, project string) {
	t.Helper()
	goodLinks.Lock()
	before := goodLinks.of[project]
	goodLinks.Unlock()
	scene := evidence.Scene{Test: t.Name(), Docker: engine.Client, Host: "127.0.0.1", Before: before}
	scene.Select = append(scene.Select, make(client.Filters).Add("label", "com.docker.compose.project="+project))
	t.Log("\n" + scene.Report())
}
