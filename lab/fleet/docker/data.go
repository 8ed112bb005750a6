package docker

import (
	"archive/tar"
	"bytes"
	"context"
	"errors"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/client"
)

// With Config.Data each peer has a volume. It outlives the peer's containers, and goes with the fleet.
const (
	dataMount = "/lab-data/" // in a container
	dataName  = "peer"       // the peer's folder in the volume
)

// Saves reports whether each peer has a data folder: see fleet.Saves.
func (f *Fleet) Saves() bool { return f.cfg.Data && f.project == "" }

// giveData gives a peer's container its volume. The engine makes that for the first run.
func (f *Fleet) giveData(o *client.ContainerCreateOptions, peer string) {
	if !f.Saves() {
		return
	}
	o.HostConfig.Mounts = append(o.HostConfig.Mounts, mount.Mount{
		Type: mount.TypeVolume, Source: f.network + "-" + peer, Target: dataMount, VolumeOptions: &mount.VolumeOptions{Labels: f.labels},
	})
	if f.foreign {
		o.Config.Env = append(o.Config.Env, "PEER_DATA="+dataMount+dataName)
	} else {
		o.Config.Cmd = append(o.Config.Cmd, "--data="+dataMount+dataName) // an older peer refuses the flag, and would ignore the variable
	}
}

// makeDataFolder makes the peer's folder before its container starts, unless it is there. A new volume is root's, and the
// image may run as any user.
func (f *Fleet) makeDataFolder(ctx context.Context, id string) error {
	var files bytes.Buffer
	w := tar.NewWriter(&files)
	if err := errors.Join(w.WriteHeader(&tar.Header{Typeflag: tar.TypeDir, Name: dataName + "/", Mode: 0o777}), w.Close()); err != nil {
		return err
	}
	_, err := f.docker.CopyToContainer(ctx, id, client.CopyToContainerOptions{DestinationPath: dataMount, Content: &files})
	return err
}

// removeVolumes removes the volumes of some fleets, whose containers were told to go. A volume is in use until they have.
func (f *Fleet) removeVolumes(ctx context.Context, mine func(labels map[string]string) bool) error {
	list, err := f.docker.VolumeList(ctx, client.VolumeListOptions{Filters: make(client.Filters).Add("label", labelLab)})
	errs := []error{err}
	for _, v := range list.Items {
		if mine(v.Labels) {
			errs = append(errs, f.removeVolume(ctx, v.Name))
		}
	}
	return errors.Join(errs...)
}

func (f *Fleet) removeVolume(ctx context.Context, name string) error {
	for {
		_, err := f.docker.VolumeRemove(ctx, name, client.VolumeRemoveOptions{})
		if errdefs.IsNotFound(err) {
			return nil
		}
		if !errdefs.IsConflict(err) || f.Sleep(ctx, pollEvery) != nil {
			return err
		}
	}
}
