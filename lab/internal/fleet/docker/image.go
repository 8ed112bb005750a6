package docker

import (
	"context"
	"fmt"

	"github.com/containerd/errdefs"
)

// peerImage is the image that a peer's container was created from.
type peerImage struct {
	id   string
	name string // The name may now belong to a later build.
}

// helperImage returns the image for a helper container beside a peer.
//
// The peer's own image is best, because it has the peer's release. But the containerd image store forgets an image when
// another build takes its name, even while containers run from it. The image that now has the name then stands in.
func (f *Fleet) helperImage(ctx context.Context, of peerImage) (string, error) {
	if f.foreign {
		return f.cfg.Helper, nil
	}
	for _, image := range []string{of.id, of.name} {
		if _, err := f.docker.ImageInspect(ctx, image); !errdefs.IsNotFound(err) {
			return image, err
		}
	}
	return "", fmt.Errorf("the engine no longer has the peers' image %q: build it again (docker compose build)", of.name)
}
