package testengine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path"
	"time"

	"github.com/containerd/errdefs"
	"github.com/magiconair/properties"
	"github.com/moby/moby/client"
	"github.com/testcontainers/testcontainers-go"
)

const (
	reaperVariable = "TESTCONTAINERS_RYUK_DISABLED"
	// reaperWithin is how long the pull of the reaper's image may take. The image is a few megabytes.
	reaperWithin = 30 * time.Second
	// offlineLabel is on the images that .ci/offline/build makes where no registry can be reached.
	offlineLabel = "hearsay.offline"
)

// chooseReaper turns the reaper of Testcontainers off if it cannot work, unless the user has decided.
func chooseReaper(docker *client.Client, settings *properties.Properties, selinux bool) error {
	if os.Getenv(reaperVariable) != "" || settings.GetString("ryuk.disabled", "") != "" {
		return nil
	}
	if selinux {
		return disableReaper("the engine uses SELinux, which may deny the reaper its socket")
	}
	ctx, cancel := context.WithTimeout(context.Background(), reaperWithin)
	defer cancel()
	prefix := cmp.Or(os.Getenv("TESTCONTAINERS_HUB_IMAGE_NAME_PREFIX"), settings.GetString("hub.image.name.prefix", ""))
	image := path.Join(prefix, testcontainers.ReaperDefaultImage) //nolint:staticcheck // Nothing else exports the image's name.
	err := getReaper(ctx, docker, image)
	if err == nil {
		return nil
	}
	return disableReaper(fmt.Sprintf("%s: %v", image, err))
}

func disableReaper(why string) error {
	fmt.Fprintln(os.Stderr, "integration: the reaper of Testcontainers is off, so the next run removes what a killed run leaves:", why)
	return os.Setenv(reaperVariable, "true")
}

func getReaper(ctx context.Context, docker *client.Client, image string) error {
	if _, err := docker.ImageInspect(ctx, image); !errdefs.IsNotFound(err) {
		return err
	}
	offline, err := docker.ImageList(ctx, client.ImageListOptions{Filters: make(client.Filters).Add("label", offlineLabel)})
	if err != nil {
		return err
	}
	if len(offline.Items) > 0 {
		return errors.New("it is missing, and this engine's images were built for a closed network")
	}
	// This pull is anonymous. To look up a login, Testcontainers would fix its configuration, with the reaper on.
	return pull(ctx, docker, image, client.ImagePullOptions{})
}
