package cli

import (
	"context"
	"errors"
	"fmt"
	"os"

	"hearsay/lab/internal/fleet"
	"hearsay/lab/internal/fleet/docker"
	"hearsay/lab/internal/fleet/replicas"
	"hearsay/peer/keys"
)

type dockerFlags struct {
	Project string `help:"With --engine docker: the compose project to attach to. Default: the only one that is running." placeholder:"NAME"`
	Own     bool   `help:"With --engine docker: start new containers instead of attaching to a compose project."`
	Image   string `help:"With --own: the containers' image. Default: ${default}." default:"${image}" placeholder:"IMAGE"`
}

// attach watches compose's peers. They send their spans where compose.yaml says, which is elsewhere, unless that file is changed.
func (c *dockerFlags) attach(ctx context.Context, l *lab) error {
	f, err := docker.Attach(ctx, docker.Config{Project: c.Project, Image: c.Image})
	if err == nil {
		l.Fleet = f
	}
	return err
}

// composeFlags are those of a lab that is itself a service of a compose project.
type composeFlags struct {
	PeersAt string  `help:"With --engine compose: the names or addresses of the peers' APIs, separated by commas. Default: ${default}." default:"peer:7070" placeholder:"NAME:PORT" env:"LAB_PEERS_AT"`
	KeyFile *string `help:"With --engine compose: the peers' key file, if they have one." placeholder:"FILE" env:"LAB_KEY_FILE"`
	Hello   bool    `help:"With --engine compose: send one hidden message when the mesh has formed, and log the address of its trace." env:"LAB_HELLO"`
	Stack   string  `help:"With --engine compose: the name of the compose project. The log then suggests commands that send a message and kill a peer." placeholder:"NAME" env:"LAB_STACK"`
}

// giveSocket is how a lab in compose is given what it lacks.
const (
	giveSocket    = "to break things, give it the Docker socket: " + socketCommand + " (in PowerShell: " + socketPowerShell + ")"
	socketCommand = "echo LAB_SOCKET=/var/run/docker.sock >> .env && docker compose up -d --wait lab"
	// Windows PowerShell 5.1 has no &&, and its >> writes UTF-16, which Compose cannot read.
	socketPowerShell = "Add-Content .env LAB_SOCKET=/var/run/docker.sock; docker compose up -d --wait lab"
)

// peersAt is where the peers' APIs are in a compose project: --peers-at's default.
const peersAt = "peer:7070"

// attach takes hold of the peers of this container's project. Without a Docker engine it only watches them.
func (c *composeFlags) attach(ctx context.Context, l *lab) error {
	if c.PeersAt == peersAt && !inContainer() {
		return fleet.Cannot("--engine compose is for a lab that is a service of a compose project, beside its peers, and this is no container: use --engine docker for the peers of a project that runs on this machine, or give their addresses with --peers-at")
	}
	f, err := docker.Inside(ctx, docker.Config{})
	if err == nil {
		l.Fleet, l.guarded = f, true
		return nil
	}
	look := replicas.Config{At: c.PeersAt, Hint: err.Error()}
	if errors.Is(err, docker.ErrNotGiven) {
		look.Hint = giveSocket
	}
	if c.KeyFile != nil {
		if look.Keys, err = keys.Open(*c.KeyFile); err != nil {
			return fmt.Errorf("--key-file (LAB_KEY_FILE): %w", err)
		}
	}
	eyes, err := replicas.New(look)
	if err == nil {
		l.Fleet = eyes
	}
	return err
}

var containerMarks = []string{"/.dockerenv", "/run/.containerenv"}

// inContainer reports whether this process runs in a container: Docker and Podman leave a file in each. Podman 4
// leaves none in a read-only container, but always sets a variable.
func inContainer() bool {
	if os.Getenv("container") == "podman" {
		return true
	}
	for _, mark := range containerMarks {
		if _, err := os.Stat(mark); err == nil {
			return true
		}
	}
	return false
}
