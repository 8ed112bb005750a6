package docker

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/moby/moby/client"

	"hearsay/lab/internal/fleet"
)

var ErrNotGiven = errors.New("no Docker engine was given to this container")

// Inside is Attach for the compose project of the container that this process runs in. Its peers may come later.
func Inside(ctx context.Context, cfg Config) (*Fleet, error) {
	if !given() {
		return nil, ErrNotGiven
	}
	var err error
	if cfg.Project, err = ownProject(ctx); err != nil {
		return nil, err
	}
	cfg.later = true
	return Attach(ctx, cfg)
}

// given reports whether there is a Docker socket, or DOCKER_HOST names an engine. Compose mounts /dev/null if it gives none.
func given() bool {
	if os.Getenv(client.EnvOverrideHost) != "" {
		return true
	}
	path, ok := strings.CutPrefix(client.DefaultDockerHost, "unix://")
	info, err := os.Stat(path)
	return ok && err == nil && info.Mode()&os.ModeSocket != 0
}

// ownProject is the compose project of this container. Its host name is the container's ID by default.
func ownProject(ctx context.Context) (string, error) {
	docker, err := dial(ctx)
	if err != nil {
		return "", fleet.Cannot("the Docker engine cannot be used: %w", err)
	}
	defer docker.Close()
	name, err := os.Hostname()
	if err != nil {
		return "", err
	}
	in, err := docker.ContainerInspect(ctx, name, client.ContainerInspectOptions{})
	if err != nil {
		return "", fmt.Errorf("the Docker engine does not know this container: %w", err)
	}
	if in.Container.Config == nil || in.Container.Config.Labels[labelProject] == "" {
		return "", fmt.Errorf("this container, %s, is not part of a compose project", name)
	}
	return in.Container.Config.Labels[labelProject], nil
}
