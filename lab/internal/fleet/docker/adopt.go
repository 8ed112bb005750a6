package docker

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"hearsay/lab/internal/fleet"
	"hearsay/lab/internal/fleet/base"
)

// Adopt returns a fleet of running peers whose containers another program has started, such as Testcontainers. The peers
// are numbered from 1, in the order of the IDs. Close leaves them running, and ends all network faults.
func Adopt(ctx context.Context, ids ...string) (*Fleet, error) {
	if len(ids) == 0 {
		return nil, errors.New("name at least one container to adopt")
	}
	f, err := connect(ctx, Config{})
	if err != nil {
		return nil, err
	}
	f.attached = true
	f.Attached()
	if _, err := f.Adopt(ctx, ids...); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	f.startFollowing()
	return f, nil
}

// Adopt adds running containers to a fleet that the function Adopt made, and returns their peers' numbers. A container
// that the fleet already has keeps its number. If that container was started again, the fleet attaches to its new run.
func (f *Fleet) Adopt(ctx context.Context, ids ...string) (numbers []int, err error) {
	if !f.attached || f.project != "" {
		return nil, errors.New("only a mesh of adopted containers can adopt more")
	}
	f.Doing.Lock()
	defer f.Doing.Unlock()
	if f.Closed() {
		return nil, base.ErrClosed
	}
	all := slices.Clone(f.adopted)
	for _, name := range ids {
		c, err := f.runningPeer(ctx, name)
		if err != nil {
			return nil, err
		}
		if !slices.Contains(all, c.ID) {
			all = append(all, c.ID)
		}
		numbers = append(numbers, slices.Index(all, c.ID)+1)
		f.noteRestart(c)
	}
	if len(all) > MaxPeers {
		return nil, fleet.Cannot("there can be at most %d peers here, and not %d", MaxPeers, len(all))
	}
	for i := len(f.adopted); i < len(all); i++ {
		f.Insert(&place{Key: all[i], Info: fleet.Peer{Number: i + 1, Name: fmt.Sprintf("%s-%d", service, i+1)}})
	}
	f.adopted = all
	err = base.Each(f.notAlive(numbers), startsAtOnce, func(p *place) error { return f.join(ctx, p) })
	return numbers, errors.Join(err, f.admit(ctx))
}

// runningPeer inspects a container. It returns an error unless a peer runs there.
func (f *Fleet) runningPeer(ctx context.Context, name string) (*container.InspectResponse, error) {
	in, err := f.docker.ContainerInspect(ctx, name, client.ContainerInspectOptions{})
	if err != nil {
		return nil, fmt.Errorf("adopt %q: %w", name, err)
	}
	c := in.Container
	if c.State.Status != container.StateRunning {
		return nil, fmt.Errorf("adopt %q: the container is %s, and must be running", name, c.State.Status)
	}
	if !slices.ContainsFunc(c.Config.Env, func(e string) bool { return strings.HasPrefix(e, "PEER_HTTP=") }) {
		return nil, fmt.Errorf("adopt %q: the container has no PEER_HTTP, so %s is not an image of hearsay's peer", name, c.Config.Image)
	}
	return &c, nil
}

// noteRestart ends the run of a container that was stopped and started again between two of the fleet's polls.
func (f *Fleet) noteRestart(c *container.InspectResponse) {
	for _, p := range f.Present() {
		if p.Key == c.ID {
			p.Run.endIfRestarted(c)
		}
	}
}

// notAlive returns the places with these numbers whose peers the fleet is not attached to.
func (f *Fleet) notAlive(numbers []int) []*place {
	f.Mu.Lock()
	defer f.Mu.Unlock()
	return slices.DeleteFunc(slices.Clone(f.List), func(p *place) bool {
		return p.Info.Alive || !slices.Contains(numbers, p.Info.Number)
	})
}

// adoptedReplicas returns the adopted containers that still exist. The caller holds Doing.
func (f *Fleet) adoptedReplicas(ctx context.Context) (found []replica, err error) {
	which := make(client.Filters).Add("id", f.adopted...)
	list, err := f.docker.ContainerList(ctx, client.ContainerListOptions{All: true, Filters: which})
	for _, c := range list.Items {
		found = append(found, f.replicaOf(&c, slices.Index(f.adopted, c.ID)+1))
	}
	return found, err
}
