package testengine

import (
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/moby/moby/client"

	"hearsay/internal/role"
)

const (
	sessionVariable = "TESTCONTAINERS_SESSION_ID"
	sessionLabel    = "org.testcontainers.sessionId"
	// sweepWithin is how long the removal of leftovers may take. The next run continues it.
	sweepWithin = time.Minute
)

// joinSession names this run's session of Testcontainers after its machine and process, unless the user has named it. It
// then removes what the runs of processes that have ended have left, as they do if they are killed and have no reaper.
func joinSession(docker *client.Client) error {
	hostname, err := os.Hostname()
	if err != nil {
		return err
	}
	prefix := sessionPrefix(hostname)
	sweep(docker, func(session string) bool { return abandoned(session, prefix) })
	if os.Getenv(sessionVariable) != "" {
		return nil
	}
	return os.Setenv(sessionVariable, prefix+strconv.Itoa(os.Getpid()))
}

// sessionPrefix uses a hash, because a session's ID must be valid in a container's name.
func sessionPrefix(hostname string) string {
	return fmt.Sprintf("hearsay-%.4x-", sha256.Sum256([]byte(hostname)))
}

func abandoned(session, prefix string) bool {
	pid, ours := strings.CutPrefix(session, prefix)
	_, err := strconv.Atoi(pid)
	return ours && err == nil && role.Gone(pid)
}

// sweep ignores errors: another run may be removing the same leftovers, and the next run tries again.
func sweep(docker *client.Client, leftover func(session string) bool) {
	ctx, cancel := context.WithTimeout(context.Background(), sweepWithin)
	defer cancel()
	labelled := make(client.Filters).Add("label", sessionLabel)
	containers, _ := docker.ContainerList(ctx, client.ContainerListOptions{All: true, Filters: labelled})
	for _, c := range containers.Items {
		if leftover(c.Labels[sessionLabel]) {
			_, _ = docker.ContainerRemove(ctx, c.ID, client.ContainerRemoveOptions{Force: true, RemoveVolumes: true})
		}
	}
	networks, _ := docker.NetworkList(ctx, client.NetworkListOptions{Filters: labelled})
	for _, n := range networks.Items {
		if leftover(n.Labels[sessionLabel]) {
			_, _ = docker.NetworkRemove(ctx, n.ID, client.NetworkRemoveOptions{})
		}
	}
}
