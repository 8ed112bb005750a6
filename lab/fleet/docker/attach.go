package docker

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"hearsay/lab/fleet"
	"hearsay/lab/fleet/base"
	"hearsay/peer/hook"
)

// Attach returns the peers of a running compose project. Close leaves them running, and ends all network faults.
func Attach(ctx context.Context, cfg Config) (*Fleet, error) {
	f, err := connect(ctx, cfg)
	if err != nil {
		return nil, err
	}
	if err := f.attach(ctx); err != nil {
		f.Close()
		return nil, err
	}
	return f, nil
}

func (f *Fleet) attach(ctx context.Context) error {
	f.project = f.cfg.Project
	f.attached = true
	f.Attached()
	found, err := f.replicas(ctx)
	if err != nil {
		return err
	}
	const start = "start one with: docker compose up -d --build --scale peer=6 --wait"
	var running []string // projects
	for _, c := range found {
		if c.state == container.StateRunning && !slices.Contains(running, c.project) {
			running = append(running, c.project)
		}
	}
	switch {
	case f.project != "" && len(found) == 0 && !f.cfg.later:
		return fmt.Errorf("the compose project %q has no container of a service %q; %s", f.project, service, start)
	case f.project != "":
	case len(running) == 0:
		return fmt.Errorf("no compose project with a service %q runs here; %s. Or have the lab start containers itself, with --own", service, start)
	case len(running) > 1:
		slices.Sort(running)
		return fmt.Errorf("several compose projects run here: name one with --project: %s", strings.Join(running, ", "))
	default:
		f.project = running[0]
		found = slices.DeleteFunc(found, func(c replica) bool { return c.project != f.project })
	}
	f.Doing.Lock()
	defer f.Doing.Unlock()
	if err := f.meet(ctx, found); err != nil {
		return err
	}
	f.startFollowing()
	return nil
}

type replica struct {
	project   string
	number    int
	container string
	state     container.ContainerState
	exit      string // Exited (137) 3 seconds ago
}

// replicas are the project's peers, those that have ended too. Without a project they are those of all.
func (f *Fleet) replicas(ctx context.Context) (found []replica, err error) {
	if len(f.adopted) > 0 {
		return f.adoptedReplicas(ctx)
	}
	which := make(client.Filters).Add("label", labelService+"="+service)
	if f.project != "" {
		which.Add("label", labelProject+"="+f.project)
	}
	list, err := f.docker.ContainerList(ctx, client.ContainerListOptions{All: true, Filters: which})
	for _, c := range list.Items {
		n, bad := strconv.Atoi(c.Labels[labelNumber])
		if bad == nil && n > 0 && c.Labels[labelOneOff] != "True" && len(found) < MaxPeers {
			found = append(found, replica{c.Labels[labelProject], n, c.ID, c.State, c.Status})
		}
	}
	return found, err
}

// meet makes places of containers that are new to us. The caller holds Doing.
func (f *Fleet) meet(ctx context.Context, found []replica) error {
	var added []*place
	for _, c := range found {
		added = append(added, &place{Key: c.container, Info: fleet.Peer{Number: c.number, Name: fmt.Sprintf("%s-%d", service, c.number)}})
	}
	f.Insert(added...)
	return base.Each(added, startsAtOnce, func(p *place) error {
		for _, c := range found {
			if c.container == p.Key && (c.state == container.StateRunning || c.state == container.StatePaused) {
				return f.join(ctx, p, c.state == container.StatePaused)
			}
		}
		return nil
	})
}

// join begins a run of a container that runs. One that is paused cannot be asked anything.
func (f *Fleet) join(ctx context.Context, p *place, paused bool) error {
	if paused {
		return fmt.Errorf("%s is paused: resume it first (docker compose unpause)", p.Info.Name)
	}
	ctx, cancel := context.WithTimeout(ctx, startWithin)
	defer cancel()
	r := &run{fleet: f, place: p, number: p.Info.Run + 1}
	if err := r.locate(ctx); err != nil {
		return fmt.Errorf("%s: %w", p.Info.Name, err)
	}
	// The helper must be listening before the run begins. From then on each message is expected at this peer, and one that
	// arrived unobserved would count as lost.
	r.early.hold()
	helper, err := r.help(ctx)
	if err != nil {
		return err
	}
	r.talk = helper
	if _, err := helper.agent.Do(ctx, hook.Request{Do: hook.DoGo}); err != nil {
		r.release()
		return fmt.Errorf("the helper of %s: %w", p.Info.Name, err)
	}
	f.Began(p, r, r.number)
	r.early.release()
	if !f.Network.Whole() {
		return f.Obey(ctx)
	}
	return nil
}

const followEvery = time.Second

// followEngine notes what compose, or a person, does to the peers beside us.
func (f *Fleet) followEngine(ctx context.Context) {
	for f.Sleep(ctx, followEvery) == nil {
		f.Doing.Lock()
		if f.attached {
			f.followReplicas(ctx)
		}
		f.followCompanions(ctx)
		f.Doing.Unlock()
	}
}

// followReplicas looks once at the project's peers. The caller holds Doing.
func (f *Fleet) followReplicas(ctx context.Context) {
	if found, err := f.replicas(ctx); err == nil {
		f.compare(ctx, found)
		f.followReconnects(ctx)
	}
}

// compare has our places be as the engine says. The caller holds Doing, so nothing of it is our own doing.
func (f *Fleet) compare(ctx context.Context, found []replica) {
	now := map[int]replica{}
	var strangers []replica
	f.Mu.Lock()
	all := slices.Clone(f.List)
	f.Mu.Unlock()
	for _, c := range found {
		now[c.number] = c
		if c.state == container.StateRunning && !slices.ContainsFunc(all, func(p *place) bool { return p.Info.Number == c.number }) {
			strangers = append(strangers, c)
		}
	}
	for _, p := range all {
		c, there := now[p.Info.Number]
		f.Mu.Lock()
		alive, paused, r := p.Info.Alive, p.Info.Paused, p.Run
		f.Mu.Unlock()
		switch {
		case alive && (!there || c.container != p.Key || c.state != container.StateRunning && c.state != container.StatePaused):
			r.over(howItEnded(c))
		case alive && paused != (c.state == container.StatePaused):
			f.SetPaused(p, !paused)
		case !alive && there && c.state == container.StateRunning:
			p.Key = c.container
			f.join(ctx, p, false)
		}
	}
	if len(strangers) > 0 {
		f.meet(ctx, strangers)
	}
}

// howItEnded tells by its exit code how a container ended that we did not end.
func howItEnded(c replica) string {
	switch {
	case c.container == "", strings.HasPrefix(c.exit, "Exited (0)"):
		return "stop"
	case strings.HasPrefix(c.exit, "Exited (137)"):
		return "kill"
	}
	return "crash"
}
