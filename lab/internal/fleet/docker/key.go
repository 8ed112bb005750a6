package docker

import (
	"archive/tar"
	"bytes"
	"context"
	"os"

	"github.com/moby/moby/client"

	"hearsay/peer/keys"
)

// Containers of our own get a key by the engine's API, into a volume that goes with them: so the engine may be on another
// machine, and `docker inspect` does not show the key.
const (
	keyFlag = "key-file"      // of the peers; it names a file of this machine
	secrets = "/run/secrets/" // in a container
	keyName = "mesh.key"
)

// readKeys reads the key file that flags name. Nil is an open mesh.
func readKeys(flags map[string]string) ([]byte, error) {
	path, keyed := flags[keyFlag]
	if !keyed {
		return nil, nil
	}
	if _, err := keys.ReadFile(path); err != nil {
		return nil, err
	}
	return os.ReadFile(path)
}

// copyKeys gives a container its key file before it is started.
func (f *Fleet) copyKeys(ctx context.Context, id string) error {
	var files bytes.Buffer
	w := tar.NewWriter(&files)
	w.WriteHeader(&tar.Header{Name: keyName, Mode: 0o444, Size: int64(len(f.key))})
	w.Write(f.key)
	w.Close()
	_, err := f.docker.CopyToContainer(ctx, id, client.CopyToContainerOptions{DestinationPath: secrets, Content: &files})
	return err
}
