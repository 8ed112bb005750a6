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

// With Config.Data, each peer has a Docker volume. The volume outlives the peer's containers, and is removed with the fleet.
const (
	dataMount = "/lab-data/" // where the volume is mounted in a container
	dataName  = "peer"       // the peer's folder in the volume
)

// Saves reports whether each peer has a data folder: see fleet.Saves.
func (f *Fleet) Saves() bool { return f.cfg.Data && !f.attached }

// giveData mounts a peer's volume in its container. Docker creates the volume for the peer's first run.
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
		o.Config.Cmd = append(o.Config.Cmd, "--data="+dataMount+dataName)
	}
}

// makeDataFolder creates the peer's folder, if necessary, before its container starts. A new volume is owned by root, and the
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

// removeVolumes removes the lab volumes whose labels satisfy mine. The removal of their containers must have begun. A volume
// stays in use until those containers are gone.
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
