package integration_test

import (
	"os"
	"strings"
	"testing"

	"github.com/testcontainers/testcontainers-go"
	"github.com/testcontainers/testcontainers-go/wait"

	"hearsay/internal/nightly"
	"hearsay/internal/testimage"
)

// The images that `docker compose build` makes of the Dockerfiles as they are. It takes minutes, so it is for the nightly
// tier, and for whoever sets HEARSAY_DOCKERFILE=1.
//
//	golang ─► go build ─► scratch + /peer   ─►   1 ─ 2
func TestDockerfile(t *testing.T) {
	if os.Getenv("HEARSAY_DOCKERFILE") != "1" {
		nightly.Only(t)
	}
	needCompose(t)
	peerImage := "hearsay-integration-dockerfile:" + run
	labImage := peerImage + "-lab"
	t.Cleanup(func() {
		testimage.Remove(peerImage)
		testimage.Remove(labImage)
	})
	args := []string{"compose", "--file", "compose.yaml", "build", "peer", "lab"}
	if image := os.Getenv("GO_IMAGE"); image != "" {
		args = append(args, "--build-arg", "GO_IMAGE="+image)
	}
	command{env: []string{"PEER_IMAGE=" + peerImage, "LAB_IMAGE=" + labImage}}.must(t, "docker", args...)

	m := newLAN(t).mesh(2, testcontainers.WithImage(peerImage))
	m.sayAll("built for real")
	m.waitAllHeard(healTime)
	m.exec(2, nil, "/peer", "health")

	help := m.lan.run("lab", labImage, "", testcontainers.WithCmd("--help"), testcontainers.WithWaitStrategy(wait.ForExit()))
	if out := help.logs(); !strings.Contains(out, "Usage: lab") {
		t.Errorf("the lab's image says %q", out)
	}
}
