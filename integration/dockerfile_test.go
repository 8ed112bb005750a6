package integration_test

import (
	"os"
	"strings"
	"testing"

	"hearsay/internal/nightly"
	"hearsay/lab/labtest"
)

// The images that people build, by the whole of the Dockerfiles, as they are. It takes minutes, so it is for the nightly
// tier, and for whoever sets HEARSAY_DOCKERFILE=1.
//
//	golang ─► go build ─► scratch + /peer   ─►   1 ─ 2
func TestDockerfile(t *testing.T) {
	if os.Getenv("HEARSAY_DOCKERFILE") != "1" {
		nightly.Only(t)
	}
	needDocker(t)
	tag := "hearsay-integration-dockerfile:" + run
	build := func(tag, dockerfile string) {
		t.Helper()
		args := []string{"build", "--tag", tag, "--file", dockerfile}
		if image := os.Getenv("GO_IMAGE"); image != "" {
			args = append(args, "--build-arg", "GO_IMAGE="+image)
		}
		command{}.must(t, "docker", append(args, ".")...)
	}
	build(tag, "Dockerfile")

	t.Cleanup(func() { command{}.always(t, "docker", "rmi", "--force", tag, tag+"-lab") })
	m := &mesh{Mesh: labtest.Containers(t, 2, labtest.Image(tag)), t: t, quiet: func() {}}
	m.WaitMeshed(patience)
	m.sayAll("built for real")
	m.waitAllHeard(healTime)
	command{}.must(t, "docker", "exec", m.container(2), "/peer", "health")

	build(tag+"-lab", "lab/Dockerfile")
	if out := (command{}).must(t, "docker", "run", "--rm", "--network", "none", tag+"-lab", "--help"); !strings.Contains(out, "Usage: lab") {
		t.Errorf("the lab's image says %q", out)
	}
}
