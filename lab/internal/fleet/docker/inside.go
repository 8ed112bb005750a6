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
	err := checkEngine()
	if err != nil {
		return nil, err
	}
	if cfg.Project, err = ownProject(ctx); err != nil {
		return nil, err
	}
	cfg.later = true
	return Attach(ctx, cfg)
}

// checkEngine returns an error unless there is a Docker socket, or DOCKER_HOST names an engine.
func checkEngine() error {
	if os.Getenv(client.EnvOverrideHost) != "" {
		return nil
	}
	path, ok := strings.CutPrefix(client.DefaultDockerHost, "unix://")
	if !ok {
		return ErrNotGiven
	}
	return checkSocket(path)
}

// checkSocket says what is mounted at path, unless it is a socket. Compose mounts /dev/null if
// LAB_SOCKET is not set. If it names a path that does not exist, the engine mounts a new folder.
func checkSocket(path string) error {
	info, err := os.Stat(path)
	found := "a file"
	switch {
	case err != nil || info.Mode()&os.ModeDevice != 0:
		return ErrNotGiven
	case info.Mode()&os.ModeSocket != 0:
		return nil
	case info.IsDir():
		found = "a folder, which the engine creates if the path does not exist"
	}
	return fmt.Errorf("it has no Docker socket, because LAB_SOCKET names %s; set it to the socket's path on the machine "+
		"or virtual machine that runs the engine, which for rootless Docker is $XDG_RUNTIME_DIR/docker.sock, "+
		"and run `docker compose up -d --wait lab`", found)
}

// ownProject is the compose project of this container. Its host name is the container's ID by default.
func ownProject(ctx context.Context) (string, error) {
	docker, err := dial(ctx, connectWithin)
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
