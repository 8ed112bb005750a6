package docker

import (
	"context"
	"crypto/rand"
	"errors"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/client"

	"hearsay/internal/dockerhost"
	"hearsay/internal/role"
	"hearsay/lab/internal/fleet"
)

// Everything that a fleet makes has these labels, so that it is found again if the lab is killed.
const (
	labelLab  = "hearsay.lab"      // which fleet
	labelHost = "hearsay.lab.host" // the machine and the process of the lab: once that has ended, the next lab removes it
	labelPID  = "hearsay.lab.pid"
)

// The labels that compose gives to containers.
const (
	labelProject = "com.docker.compose.project"
	labelService = "com.docker.compose.service"
	labelNumber  = "com.docker.compose.container-number"
	labelOneOff  = "com.docker.compose.oneoff"
)

// connectWithin is how long an engine may take to answer for the first time.
const connectWithin = 10 * time.Second

func dial(ctx context.Context, within time.Duration) (*client.Client, error) {
	docker, err := dockerhost.NewClient()
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	if _, err := docker.Ping(ctx, client.PingOptions{NegotiateAPIVersion: true}); err != nil {
		docker.Close()
		return nil, err
	}
	return docker, nil
}

// connect removes what labs left in the engine that were killed.
func connect(ctx context.Context, cfg Config, within time.Duration) (*Fleet, error) {
	docker, err := dial(ctx, within)
	if err != nil {
		return nil, fleet.Cannot("no Docker engine answers (%w): start it, join the group docker if permission is denied, "+
			"choose a unix:// or tcp:// address with DOCKER_HOST or `docker context use`, or use --engine local", err)
	}
	host, _ := os.Hostname()
	f := &Fleet{cfg: cfg, docker: docker, stop: func() {}, labels: map[string]string{
		labelLab: strings.ToLower(rand.Text()[:8]), labelHost: host, labelPID: strconv.Itoa(os.Getpid()),
	}}
	f.Init(f, MaxPeers, cfg.Flags["group"] == "none")
	ctx, cancel := context.WithTimeout(ctx, connectWithin)
	defer cancel()
	// The next lab tries again. Some engines keep a network for ever whose last container was killed while they were busy.
	_ = f.removeOurs(ctx, abandoned)
	return f, nil
}

// abandoned reports whether labels are of a fleet whose process has gone.
func abandoned(labels map[string]string) bool {
	host, _ := os.Hostname()
	return host == labels[labelHost] && role.Gone(labels[labelPID])
}

func (f *Fleet) removeOurs(ctx context.Context, mine func(labels map[string]string) bool) error {
	which := make(client.Filters).Add("label", labelLab)
	var errs []error
	gone := func(err error) {
		// The engine removes our containers once they have ended: then it is doing so already.
		removing := errdefs.IsConflict(err) && strings.Contains(err.Error(), "already in progress")
		if err != nil && !errdefs.IsNotFound(err) && !removing {
			errs = append(errs, err)
		}
	}
	containers, err := f.docker.ContainerList(ctx, client.ContainerListOptions{All: true, Filters: which})
	gone(err)
	for _, c := range containers.Items {
		if mine(c.Labels) {
			_, err := f.docker.ContainerRemove(ctx, c.ID, client.ContainerRemoveOptions{Force: true, RemoveVolumes: true})
			gone(err)
		}
	}
	networks, err := f.docker.NetworkList(ctx, client.NetworkListOptions{Filters: which})
	gone(err)
	for _, n := range networks.Items {
		if mine(n.Labels) {
			_, err := f.docker.NetworkRemove(ctx, n.ID, client.NetworkRemoveOptions{})
			gone(err)
		}
	}
	gone(f.removeVolumes(ctx, mine))
	return errors.Join(errs...)
}

func (f *Fleet) remove(id string) {
	ctx, cancel := f.patiently(context.Background(), endWithin)
	defer cancel()
	f.docker.ContainerRemove(ctx, id, client.ContainerRemoveOptions{Force: true, RemoveVolumes: true})
}

// service is what compose.yaml calls the peers.
const service = "peer"
