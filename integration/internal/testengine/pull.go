package testengine

import (
	"context"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/pkg/authconfig"
	"github.com/moby/moby/client"
	"github.com/testcontainers/testcontainers-go"
)

// Pull pulls an image with the user's login, unless the engine has the image. It makes one attempt.
func (e *Engine) Pull(ctx context.Context, image string) error {
	if _, err := e.Client.ImageInspect(ctx, image); !errdefs.IsNotFound(err) {
		return err
	}
	var options client.ImagePullOptions
	if _, login, err := testcontainers.DockerImageAuth(ctx, image); err == nil { // a public image needs no login
		if options.RegistryAuth, err = authconfig.Encode(login); err != nil {
			return err
		}
	}
	return pull(ctx, e.Client, image, options)
}

func pull(ctx context.Context, docker *client.Client, image string, options client.ImagePullOptions) error {
	progress, err := docker.ImagePull(ctx, image, options)
	if err != nil {
		return err
	}
	return progress.Wait(ctx)
}
