package docker

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"hearsay/internal/hook"
)

// An adopted container without a peer may have any image, user and capabilities, because the lab runs
// nothing in it. A helper of hearsay's image joins its network namespace, and filters there.

const (
	// imageVariable renames hearsay's image, as it does in compose.yaml.
	imageVariable = "PEER_IMAGE"
	// defaultStopGrace is the default timeout of `docker stop`.
	defaultStopGrace = 10 * time.Second
)

// chooseSidecar finds the image for the helpers once a container without a peer is adopted. With an
// adopted peer, that peer's image serves. The caller holds Doing.
func (f *Fleet) chooseSidecar(ctx context.Context, added []*place) error {
	if f.sidecar.id != "" || !slices.ContainsFunc(added, func(p *place) bool { return p.Info.NoPeer }) {
		return nil
	}
	for _, p := range slices.Concat(f.Present(), added) {
		if p.Info.NoPeer {
			continue
		}
		in, err := f.docker.ContainerInspect(ctx, p.Key, client.ContainerInspectOptions{})
		if err != nil {
			return fmt.Errorf("inspect %s: %w", p.Info.Name, err)
		}
		f.sidecar = peerImage{id: in.Container.Image, name: in.Container.Config.Image}
		return nil
	}
	name := cmp.Or(os.Getenv(imageVariable), DefaultImage)
	image, err := f.docker.ImageInspect(ctx, name)
	if errdefs.IsNotFound(err) {
		return fmt.Errorf("there is no image %q, which filters the containers' packets: run `docker compose build peer` in hearsay's checkout", name)
	}
	if err != nil {
		return fmt.Errorf("inspect the image %q: %w", name, err)
	}
	f.sidecar = peerImage{id: image.ID, name: name}
	return nil
}

// withoutPeer prepares the run of a container that has no peer for its helper to talk to.
func (r *run) withoutPeer(c *container.Config) {
	r.image = r.fleet.sidecar
	r.api = hook.NoAPI
	r.keyFile = ""
	r.stopGrace = defaultStopGrace
	if c.StopTimeout != nil && *c.StopTimeout >= 0 {
		r.stopGrace = time.Duration(*c.StopTimeout) * time.Second
	}
}
