package docker_test

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/moby/moby/client"

	"hearsay/internal/testimage"
	"hearsay/internal/testkit"
	"hearsay/lab/internal/fleet/docker"
	"hearsay/lab/labtest"
)

// With the containerd image store, a second `docker compose up --build` leaves containers whose image has no record. Any
// store gets into that state when the image of a stopped container is removed by force.
func TestAttachToPeersWhoseImageIsGone(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	c := engine(t)
	project := fmt.Sprintf("hearsay-fleet-rebuilt-%d", os.Getpid())
	name := project + ":latest"
	build := func(number int) {
		t.Helper()
		dockerfile := fmt.Appendf(nil, "FROM %s\nLABEL build=%d\n", image(t), number)
		if err := testimage.Make(t.Context(), name, "", []testimage.File{{Name: "Dockerfile", Mode: 0o644, Data: dockerfile}}); err != nil {
			t.Fatal(err)
		}
	}
	build(1)
	t.Cleanup(func() { testimage.Remove(name) })
	peer := compose(t, c, name, project, 1)[0]
	first, err := c.ImageInspect(t.Context(), name)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.ContainerStop(t.Context(), peer, client.ContainerStopOptions{}); err != nil {
		t.Fatal(err)
	}
	if _, err := c.ImageRemove(t.Context(), first.ID, client.ImageRemoveOptions{Force: true}); err != nil {
		t.Fatal(err)
	}
	if _, err := c.ContainerStart(t.Context(), peer, client.ContainerStartOptions{}); err != nil {
		t.Fatal(err)
	}

	f, err := docker.Attach(t.Context(), docker.Config{Project: project})
	if err == nil {
		t.Fatalf("the lab attaches without any image, and closes with %v", f.Close())
	}
	if !strings.Contains(err.Error(), name) || !strings.Contains(err.Error(), "docker compose build") {
		t.Errorf("without any image the error is %q, want the image's name and the remedy", err)
	}

	build(2)
	m := labtest.Attach(t, project)
	m.Add(1)
	m.WaitMeshed(20 * time.Second)
	m.Kill(1)
	if m.Peers()[0].Alive {
		t.Error("peer 1 has survived its kill")
	}
}
