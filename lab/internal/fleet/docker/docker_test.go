package docker_test

import (
	"bufio"
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/moby/moby/api/types/container"
	mobynet "github.com/moby/moby/api/types/network"
	"github.com/moby/moby/client"
	"go.uber.org/goleak"

	"hearsay/internal/dockerhost"
	"hearsay/internal/testimage"
	"hearsay/internal/testkit"
	"hearsay/lab/internal/fleet"
	"hearsay/lab/internal/fleet/docker"
	"hearsay/lab/labtest"
	"hearsay/peer/api"
	"hearsay/peer/keys"
)

func TestMain(m *testing.M) {
	docker.Main()
	if os.Getenv(asLab) != "" {
		beLab()
		return
	}
	flag.Set("test.parallel", "4") // most of it is waiting; -parallel says otherwise
	code := m.Run()
	removeImage()
	if code == 0 {
		if err := goleak.Find(); err != nil {
			fmt.Fprintln(os.Stderr, err)
			code = 1
		}
	}
	os.Exit(code)
}

// engine is the Docker engine. Without one the test is skipped, but not in CI.
func engine(t *testing.T) *client.Client {
	t.Helper()
	if testing.Short() {
		t.Skip("-short needs no Docker")
	}
	c, err := dockerhost.NewClient()
	if err == nil {
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		_, err = c.Ping(ctx, client.PingOptions{NegotiateAPIVersion: true})
	}
	if err != nil {
		testkit.Missing(t, testkit.Docker, err)
	}
	t.Cleanup(func() { c.Close() })
	return c
}

// The image is the peer as it is in this checkout.
var (
	imageOnce   sync.Once
	imageName   string
	imageErr    error
	removeImage = func() {}
)

func image(t *testing.T) string {
	t.Helper()
	engine(t)
	imageOnce.Do(func() {
		var remove func()
		if imageName, remove, imageErr = testimage.Build(context.Background(), "peer"); imageErr == nil {
			removeImage = remove
		}
	})
	if imageErr != nil {
		t.Fatal(imageErr)
	}
	return imageName
}

// The whole story with containers of the lab's own.
func TestOwnContainers(t *testing.T) {
	t.Parallel()
	engine(t)
	m := labtest.Containers(t, 4, labtest.Image(image(t)))
	m.WaitMeshed(20 * time.Second)
	m.WaitHeard(m.Say(1, "hello"), 10*time.Second)

	if _, err := api.NewClient(m.API(1)).Status(t.Context()); err != nil {
		t.Errorf("the API of a container: %v", err)
	}

	m.Partition([]int{1, 2}, []int{3, 4})
	id := m.Say(1, "on this side")
	m.WaitMeshed(20 * time.Second)
	if got := m.Heard(id); !slices.Equal(got, []int{1, 2}) {
		t.Errorf("through the cut it came to %v", got)
	}
	if added := m.Add(1); added[0] != 5 {
		t.Errorf("added %v", added)
	}
	m.WaitMeshed(20 * time.Second) // in the first group, or there would be three parts
	m.Heal()
	m.WaitMeshed(20 * time.Second)
	m.WaitHeard(id, 20*time.Second)

	m.Kill(2)
	m.WaitMeshed(20 * time.Second)
	m.Restart(2)
	m.WaitMeshed(20 * time.Second)
	m.Pause(3)
	id = m.Say(4, "while it sleeps")
	m.WaitMeshed(20 * time.Second)
	m.Resume(3)
	m.WaitHeard(id, 20*time.Second)
	m.Stop(5)
	m.WaitMeshed(20 * time.Second)

	const late = 80 * time.Millisecond
	m.Delay(late, 0, 1)
	begun := time.Now()
	m.WaitHeard(m.Say(1, "late"), 20*time.Second)
	if took := time.Since(begun); took < late {
		t.Errorf("a delay of %v, and it took %v", late, took)
	}
	m.Loss(0.2, 1)
	m.WaitHeard(m.Say(1, "lossy"), 30*time.Second)
	m.Heal()

	if err := m.Fleet.Close(); err != nil {
		t.Error(err)
	}
	wantNothingLeft(t, m)
}

// wantNothingLeft wants a fleet that was closed to have left no container.
func wantNothingLeft(t *testing.T, m *labtest.Mesh) {
	t.Helper()
	_, labels := m.Fleet.(*docker.Fleet).Beside()
	ours := make(client.Filters).Add("label", "hearsay.lab="+labels["hearsay.lab"])
	left, err := engine(t).ContainerList(t.Context(), client.ContainerListOptions{All: true, Filters: ours})
	if err != nil || len(left.Items) > 0 {
		t.Errorf("%d containers are left (%v)", len(left.Items), err)
	}
}

// Containers with a key talk as others do, and so do the helpers that cut them off.
func TestKeyedContainers(t *testing.T) {
	t.Parallel()
	engine(t)
	file := filepath.Join(t.TempDir(), "mesh.key")
	if err := os.WriteFile(file, []byte(keys.Generate()), 0o600); err != nil {
		t.Fatal(err)
	}
	m := labtest.Containers(t, 2, labtest.Image(image(t)), labtest.Flag("key-file", file))
	m.WaitMeshed(20 * time.Second)
	m.Partition([]int{1}, []int{2})
	id := m.Say(1, "on this side")
	m.Heal()
	m.WaitHeard(id, 20*time.Second)
	for _, e := range m.Events() {
		if e.Kind == fleet.Log && strings.Contains(e.Reason, "this mesh is open") {
			t.Errorf("peer %d has no key", e.Peer)
		}
	}
}

// compose starts containers as compose would.
func compose(t *testing.T, c *client.Client, image, project string, n int) (ids []string) {
	t.Helper()
	ctx := context.Background()
	labels := map[string]string{"com.docker.compose.project": project, "com.docker.compose.service": "peer"}
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	_, err := c.NetworkCreate(ctx, project, client.NetworkCreateOptions{Driver: "bridge", Labels: labels})
	must(err)
	t.Cleanup(func() {
		list, err := c.ContainerList(ctx, client.ContainerListOptions{All: true, Filters: make(client.Filters).Add("label", "com.docker.compose.project="+project)})
		if err != nil {
			t.Error(err)
		}
		for _, x := range list.Items {
			if _, err := c.ContainerRemove(ctx, x.ID, client.ContainerRemoveOptions{Force: true}); err != nil {
				t.Error(err)
			}
		}
		if _, err := c.NetworkRemove(ctx, project, client.NetworkRemoveOptions{}); err != nil {
			t.Error(err)
		}
	})
	for i := 1; i <= n; i++ {
		own := map[string]string{"com.docker.compose.container-number": strconv.Itoa(i)}
		for k, v := range labels {
			own[k] = v
		}
		created, err := c.ContainerCreate(ctx, client.ContainerCreateOptions{
			Name:             fmt.Sprintf("%s-peer-%d", project, i),
			Config:           &container.Config{Image: image, Labels: own, OpenStdin: true},
			HostConfig:       &container.HostConfig{NetworkMode: container.NetworkMode(project), CapDrop: []string{"ALL"}, ReadonlyRootfs: true},
			NetworkingConfig: &mobynet.NetworkingConfig{EndpointsConfig: map[string]*mobynet.EndpointSettings{project: {Aliases: []string{"peer"}}}},
		})
		must(err)
		_, err = c.ContainerStart(ctx, created.ID, client.ContainerStartOptions{})
		must(err)
		ids = append(ids, created.ID)
	}
	return ids
}

// The replicas of a compose project, one by one, and what somebody else does to them meanwhile.
func TestAttachToCompose(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	c := engine(t)
	project := fmt.Sprintf("hearsay-fleet-test-%d", os.Getpid())
	ids := compose(t, c, image(t), project, 4)
	m := labtest.Attach(t, project)
	m.WaitMeshed(20 * time.Second)
	m.WaitHeard(m.Set(1, "greeting", "hello"), 10*time.Second)
	m.WaitValue("greeting", "hello", 20*time.Second)
	if answer, ok := m.Ask(1, "nobody/listens", "", time.Second); ok {
		t.Errorf("without a responder, the answer is %q", answer)
	}

	cutWithServices(t, c, m, project, ids)

	m.Kill(2)
	m.WaitMeshed(20 * time.Second)
	m.Restart(2)
	m.WaitMeshed(20 * time.Second)
	m.WaitHeard(m.Say(2, "again"), 20*time.Second)
	m.Loss(0.2, 1)
	m.WaitHeard(m.Say(1, "lossy"), 30*time.Second)
	m.Heal()
	if added := m.Add(1); added[0] != 5 {
		t.Errorf("added %v", added)
	}
	m.WaitMeshed(20 * time.Second)

	// Somebody else kills one, and pauses another.
	if _, err := c.ContainerKill(t.Context(), ids[2], client.ContainerKillOptions{Signal: "SIGKILL"}); err != nil {
		t.Fatal(err)
	}
	if _, err := c.ContainerPause(t.Context(), ids[3], client.ContainerPauseOptions{}); err != nil {
		t.Fatal(err)
	}
	noticed := func() bool {
		p := m.Peers()
		return !p[2].Alive && p[3].Paused
	}
	for begun := time.Now(); !noticed(); time.Sleep(10 * time.Millisecond) {
		if time.Since(begun) > 10*time.Second {
			t.Fatalf("not noticed: %+v", m.Peers())
		}
	}
	m.Resume(4)
	m.WaitMeshed(20 * time.Second)

	if err := m.Fleet.Close(); err != nil {
		t.Error(err)
	}
	for i, id := range ids {
		in, err := c.ContainerInspect(t.Context(), id, client.ContainerInspectOptions{})
		if err != nil || in.Container.State.Running != (i != 2) {
			t.Errorf("after the fleet has gone, %d: running %v, %v", i+1, in.Container.State.Running, err)
		}
	}
	wantNothingLeft(t, m)
}

// asLab makes a lab of the test binary: it starts two containers of that image, pauses one and waits to be killed.
const asLab = "HEARSAY_TEST_AS_LAB"

func beLab() {
	f, err := docker.New(context.Background(), docker.Config{Image: os.Getenv(asLab)})
	if err == nil {
		err = f.Do(context.Background(), fleet.New(f.Peers(), 2))
	}
	if err == nil {
		err = f.Do(context.Background(), fleet.Of(fleet.Pause, 2))
	}
	fmt.Println(err)
	select {}
}

// However a lab ends, its containers do, even one that is paused and cannot notice.
func TestNothingIsLeftBehind(t *testing.T) {
	t.Parallel()
	c := engine(t)
	lab := exec.Command(os.Args[0])
	lab.Env = append(os.Environ(), asLab+"="+image(t))
	out, err := lab.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := lab.Start(); err != nil {
		t.Fatal(err)
	}
	line, err := bufio.NewReader(out).ReadString('\n')
	if err != nil || line != "<nil>\n" {
		t.Errorf("the lab says %q: %v", line, err)
	}
	ours := make(client.Filters).Add("label", "hearsay.lab.pid="+strconv.Itoa(lab.Process.Pid))
	left := func() int {
		list, err := c.ContainerList(t.Context(), client.ContainerListOptions{All: true, Filters: ours})
		if err != nil {
			t.Fatal(err)
		}
		networks, err := c.NetworkList(t.Context(), client.NetworkListOptions{Filters: ours})
		if err != nil {
			t.Fatal(err)
		}
		return len(list.Items) + len(networks.Items)
	}
	if n := left(); n != 3 {
		t.Errorf("%d containers and networks before, want 3", n)
	}
	lab.Process.Kill()
	lab.Wait()
	for begun := time.Now(); left() > 0; time.Sleep(10 * time.Millisecond) {
		if time.Since(begun) > time.Minute {
			t.Fatalf("%d are left", left())
		}
	}
}

func TestBadUse(t *testing.T) {
	engine(t)
	ctx := t.Context()
	wantError := func(err error, says string) {
		t.Helper()
		if err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("error %v, want one that says %q", err, says)
		}
	}
	_, err := docker.Attach(ctx, docker.Config{Project: "hearsay-no-such-project"})
	wantError(err, "docker compose up")
	_, err = docker.New(ctx, docker.Config{Image: "hearsay-no-such-image"})
	wantError(err, "docker compose build")
	_, err = docker.New(ctx, docker.Config{Image: image(t), Config: fleet.Config{Flags: map[string]string{"name": "x"}}})
	wantError(err, "--name")
	f, err := docker.New(ctx, docker.Config{Image: image(t), Config: fleet.Config{Flags: map[string]string{"links": "0"}}})
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	err = f.Do(ctx, fleet.New(f.Peers(), 1))
	wantError(err, "--links")
	if n := len(f.Peers()); n != 0 {
		t.Errorf("%d places are left of a peer that never began", n)
	}
	t.Setenv("DOCKER_HOST", "tcp://127.0.0.1:1")
	_, err = docker.New(ctx, docker.Config{})
	wantError(err, "--engine local")
}
