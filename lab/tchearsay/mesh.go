package tchearsay

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/testcontainers/testcontainers-go"
	"github.com/testcontainers/testcontainers-go/network"
	"golang.org/x/sync/errgroup"
)

const (
	// startsAtOnce is how many containers start concurrently. An engine with two cores gains nothing from more.
	startsAtOnce = 4
	// formWithin is how long running peers may take to form a mesh. They need about a second on an idle machine.
	formWithin = time.Minute
)

// RunMesh starts n peers on a network, each as by [Run] with the same options. It waits until they have formed one mesh,
// in which no peer can open a further link.
//
// The peers are named peer-1 to peer-n. Other containers on the network reach each peer by its name, and any of them by the
// name peer. To add a peer later, call [Run] with [network.WithNetwork].
//
// RunMesh may return containers together with an error. Terminate them in either case.
func RunMesh(ctx context.Context, img string, n int, nw *testcontainers.DockerNetwork, opts ...testcontainers.ContainerCustomizer) ([]*Container, error) {
	if n < 1 {
		return nil, fmt.Errorf("run hearsay mesh: it needs at least one peer, and not %d", n)
	}
	if nw == nil {
		return nil, errors.New("run hearsay mesh: it needs a network: create one with network.New")
	}
	if n > 1 {
		opts = append(slices.Clone(opts), testcontainers.CustomizeRequestOption(refuseReaders))
	}
	peers := make([]*Container, n)
	starts, startCtx := errgroup.WithContext(ctx)
	starts.SetLimit(startsAtOnce)
	for i := range peers {
		name := fmt.Sprintf("peer-%d", i+1)
		own := append(slices.Clone(opts),
			network.WithNetwork([]string{name, "peer"}, nw),
			testcontainers.WithEnv(map[string]string{"PEER_NAME": name}),
		)
		starts.Go(func() (err error) {
			if startCtx.Err() != nil {
				return startCtx.Err()
			}
			// Another peer's failure does not cancel this call, which could then leave a container that it does not return.
			if peers[i], err = Run(ctx, img, own...); err != nil {
				return fmt.Errorf("%s: %w", name, err)
			}
			return nil
		})
	}
	if err := starts.Wait(); err != nil {
		return slices.DeleteFunc(peers, func(c *Container) bool { return c == nil }), err
	}
	if err := waitFormed(ctx, peers); err != nil {
		return peers, fmt.Errorf("wait for the hearsay mesh to form: %w", err)
	}
	return peers, nil
}

// refuseReaders refuses a file with a Reader. One peer would consume it, and the others would silently get an empty file.
func refuseReaders(req *testcontainers.GenericContainerRequest) error {
	for _, file := range req.Files {
		if file.Reader != nil {
			return fmt.Errorf("the peers cannot share the Reader of %s: use HostFilePath", file.ContainerFilePath)
		}
	}
	return nil
}

func waitFormed(ctx context.Context, peers []*Container) error {
	ctx, cancel := context.WithTimeout(ctx, formWithin)
	defer cancel()
	return poll(ctx, func() (err error) {
		all := make([]status, len(peers))
		for i, peer := range peers {
			if all[i], err = statusOf(ctx, peer, peer.host); err != nil {
				return fmt.Errorf("peer-%d: %w", i+1, err)
			}
		}
		return formed(all)
	})
}

// formed returns nil if the peers are one mesh whose links have settled, and otherwise the reason why they are not. Other
// peers may be on the network too, so only the common root shows that all are connected.
func formed(peers []status) error {
	for _, a := range peers {
		for _, b := range peers {
			switch {
			case a.ID == b.ID:
			case a.Root != b.Root || len(a.Links) == 0:
				return fmt.Errorf("%s and %s are not in one mesh", a.Name, b.Name)
			case a.linksTo(b) != b.linksTo(a):
				return fmt.Errorf("only one of %s and %s has their link", a.Name, b.Name)
			case !a.linksTo(b) && a.Slots.Out < a.Slots.Links && b.Slots.In < b.Slots.Serve:
				return fmt.Errorf("%s can still open a link to %s", a.Name, b.Name)
			}
		}
	}
	return nil
}

func (s status) linksTo(other status) bool {
	return slices.ContainsFunc(s.Links, func(l link) bool { return l.ID == other.ID })
}
