package docker

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/types/container"
	mobynet "github.com/moby/moby/api/types/network"
	"github.com/moby/moby/client"

	"hearsay/internal/core/mesh"
	"hearsay/internal/hook"
	"hearsay/lab/internal/fleet"
	"hearsay/lab/internal/fleet/base"
)

type run struct {
	fleet    *Fleet
	place    *place
	number   int
	image    peerImage
	api      string    // where the peer serves HTTP, in its own namespace
	keyFile  string    // in its container; empty for an open mesh
	station  station   // zero while the container is in no network
	further  []station // in the other networks of an adopted container
	endpoint string    // the engine's ID of its connection to the network
	talk     *session  // with the peer, or with a helper that speaks for it
	began    bool      // it is ours, and was let begin
	once     sync.Once
	ending   string // how we end it; empty if we do not
	released sync.Once
	dated    sync.Once
	endedAt  time.Time // when it was first seen to have ended

	startedAt string      // when the engine started the container
	early     earlyEvents // of its helper

	frozen    bool          // the lab has paused the container, and has not resumed it
	stopGrace time.Duration // how long `docker stop` waits for the container

	polledEndpoint string // the endpoint at the last check for a restart
	// foundPaused says that the container was paused when the lab found it. A helper could not talk to
	// the peer, so this run has none. The next run begins when the container resumes.
	foundPaused bool

	mu       sync.Mutex
	helper   *session   // if there is one
	sessions []*session // all that there are
}

// Agent is base.Run's: the peer itself, or its helper.
func (r *run) Agent() *base.Agent {
	if r.foundPaused { // A caller may ask before the place is marked as paused. This agent fails each request.
		_, nowhere := io.Pipe()
		_ = nowhere.Close() // Closing a pipe cannot fail.
		return base.NewAgent(nowhere, strings.NewReader(""), nil)
	}
	return r.talk.agent
}

// Prober is the peer's helper, which it is given if it has none.
func (r *run) Prober(ctx context.Context) (*base.Agent, error) {
	ctx, cancel := context.WithTimeout(ctx, startWithin)
	defer cancel()
	s, err := r.help(ctx)
	if err != nil {
		return nil, err
	}
	return s.agent, nil
}

// Freeze has the engine pause the container, and waits until the engine says that it is. Word of an earlier resumption may
// reach the engine's books after the pause.
func (r *run) Freeze(ctx context.Context) error {
	docker := r.fleet.docker
	r.frozen = true // The engine may pause it even if ctx ends the request.
	if _, err := docker.ContainerPause(ctx, r.place.Key, client.ContainerPauseOptions{}); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, startWithin)
	defer cancel()
	for {
		in, err := docker.ContainerInspect(ctx, r.place.Key, client.ContainerInspectOptions{})
		if err != nil {
			return err
		}
		if in.Container.State.Paused {
			return nil
		}
		if r.fleet.Sleep(ctx, pollEvery) != nil {
			return fmt.Errorf("%s was paused, but the engine does not report it as paused", r.place.Info.Name)
		}
	}
}

// Thaw is base.Run's. The present rules wait for the peer.
func (r *run) Thaw(ctx context.Context) error {
	if r.began {
		if err := r.talk.agent.Post(ctx, r.ownRules()); err != nil {
			return err
		}
	}
	_, err := r.fleet.docker.ContainerUnpause(ctx, r.place.Key, client.ContainerUnpauseOptions{})
	r.frozen = r.frozen && err != nil
	if err == nil && r.foundPaused {
		return r.fleet.join(ctx, r.place)
	}
	return err
}

// End is base.Run's. A peer that does not stop is killed, which is an error. A container without a
// peer is stopped as by `docker stop`: with its own signal, and by a kill after its own timeout.
func (r *run) End(ctx context.Context, how fleet.FaultKind) error {
	docker := r.fleet.docker
	r.will(string(how))
	within := stopWithin
	signal := "SIGTERM"
	isPeer := !r.place.Info.NoPeer
	switch {
	case how == fleet.Stop && !isPeer:
		within = r.stopGrace
		signal = ""
	case how == fleet.Stop && !r.fleet.foreign:
		within += mesh.LingerFor // The peer may have the last copy.
	}
	ctx, cancel := context.WithTimeout(ctx, within+endWithin)
	defer cancel()
	end := docker.ContainerWait(ctx, r.place.Key, client.ContainerWaitOptions{Condition: container.WaitConditionNotRunning})
	var err error
	if how == fleet.Kill {
		_, err = docker.ContainerKill(ctx, r.place.Key, client.ContainerKillOptions{Signal: "SIGKILL"})
	} else {
		patience := int(within.Seconds())
		_, err = docker.ContainerStop(ctx, r.place.Key, client.ContainerStopOptions{Signal: signal, Timeout: &patience})
	}
	if err != nil && !errdefs.IsNotFound(err) && !errdefs.IsConflict(err) {
		return err
	}
	select {
	case ended := <-end.Result:
		r.over(string(how))
		if how == fleet.Stop && isPeer && ended.StatusCode == exitKilled {
			return fmt.Errorf("%s did not end within %v, and was killed", r.place.Info.Name, within)
		}
	case err := <-end.Error:
		if !errdefs.IsNotFound(err) {
			return fmt.Errorf("%s does not end: %w", r.place.Info.Name, err)
		}
		r.over(string(how))
	}
	return nil
}

const exitKilled = 137

// will says how the run is about to end; the first word counts.
func (r *run) will(how string) { r.once.Do(func() { r.ending = how }) }

// over notes that the run has ended: as we said, or else as it seems.
func (r *run) over(seems string) {
	r.will(seems)
	r.dated.Do(func() { r.endedAt = time.Now() }) // removing its containers can take seconds
	r.release()
	r.fleet.Over(r.place, r.number, r.endedAt, r.ending)
}

// release ends the sessions, and their containers with them: those of helpers, and the peer's own if that is ours.
func (r *run) release() {
	r.released.Do(func() {
		r.mu.Lock()
		all := slices.Clone(r.sessions)
		r.mu.Unlock()
		for _, s := range slices.Backward(all) {
			r.fleet.remove(s.container)
			s.close()
		}
	})
}

func (r *run) locate(ctx context.Context) error {
	in, err := r.fleet.docker.ContainerInspect(ctx, r.place.Key, client.ContainerInspectOptions{})
	if errdefs.IsNotFound(err) || err == nil && !in.Container.State.Running {
		return base.ErrGone
	}
	if err != nil {
		return err
	}
	c := in.Container
	r.image = peerImage{id: c.Image, name: c.Config.Image}
	r.api = "127.0.0.1:7070"
	for _, e := range c.Config.Env {
		if at, ok := strings.CutPrefix(e, "PEER_HTTP="); ok && at != "" {
			r.api = at
		}
		if path, ok := strings.CutPrefix(e, "PEER_KEY_FILE="); ok {
			r.keyFile = path
		}
	}
	if r.place.Info.NoPeer {
		r.withoutPeer(c.Config)
	}
	endpoint := r.fleet.endpointOf(c.NetworkSettings.Networks)
	if endpoint == nil && r.fleet.project == "" {
		return errors.New("it is in no network")
	}
	r.foundPaused = c.State.Paused
	r.startedAt = c.State.StartedAt
	r.fleet.Mu.Lock()
	defer r.fleet.Mu.Unlock()
	r.setConnected(endpoint != nil)
	if endpoint == nil {
		return nil
	}
	r.station = stationOf(endpoint)
	r.further = r.fleet.furtherStations(c.NetworkSettings.Networks)
	r.endpoint = endpoint.EndpointID
	r.polledEndpoint = endpoint.EndpointID
	info := &r.place.Info
	info.API = reachedAt(r.api, endpoint.IPAddress)
	if _, port, ok := strings.Cut(info.Addr, "]:"); ok {
		info.Addr = endpoint.IPAddress.String() + ":" + port
	} else if a, err := netip.ParseAddrPort(info.Addr); err == nil && a.Addr().IsUnspecified() {
		info.Addr = netip.AddrPortFrom(endpoint.IPAddress, a.Port()).String()
	}
	return nil
}

// helperOptions make a helper in the network namespace of a container whose peer serves HTTP at api.
func helperOptions(image, beside, api string) client.ContainerCreateOptions {
	return client.ContainerCreateOptions{
		Config: &container.Config{
			Image: image, Entrypoint: []string{"/peer", "hand"}, Env: []string{"PEER_HTTP=" + api}, User: "0",
		},
		HostConfig: &container.HostConfig{
			NetworkMode: container.NetworkMode("container:" + beside), CapAdd: []string{"NET_ADMIN"},
			// The lab reads a helper's output, which has a line for each delivery. A log of it would grow without limit.
			LogConfig: container.LogConfig{Type: "none"},
		},
	}
}

func (r *run) help(ctx context.Context) (*session, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.helper != nil {
		return r.helper, nil
	}
	f := r.fleet
	image, err := f.helperImage(ctx, r.image)
	if err != nil {
		return nil, fmt.Errorf("the helper of %s: %w", r.place.Info.Name, err)
	}
	helper := helperOptions(image, r.place.Key, r.api)
	if r.keyFile != "" {
		helper.Config.Env = append(helper.Config.Env, "PEER_KEY_FILE="+r.keyFile)
		helper.HostConfig.VolumesFrom = []string{r.place.Key + ":ro"}
	}
	if f.foreign {
		helper.Config.Env = []string{"PEER_HTTP=" + hook.NoAPI}
	}
	s, err := f.open(ctx, helper, r.early.before(f.Told(r.place.Info.Number, r.number)), nil, nil)
	if err != nil {
		return nil, fmt.Errorf("the helper of %s: %w", r.place.Info.Name, err)
	}
	r.helper, r.sessions = s, append(r.sessions, s)
	f.Mu.Lock()
	defer f.Mu.Unlock()
	r.place.Info.Addr = s.hello.Addr
	if !f.foreign && !f.attached { // An attached peer's place still describes its previous run.
		r.place.Info.ID = s.hello.ID
	}
	if f.attached {
		f.noDelay = s.hello.NoDelay
	}
	return s, nil
}

func (r *run) Obey(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, startWithin)
	defer cancel()
	err := r.filter(ctx)
	if err == nil && r.began && !r.fleet.IsPaused(r.place) {
		_, err = r.talk.agent.Do(ctx, r.ownRules())
	}
	if err != nil && !errors.Is(err, base.ErrGone) {
		return fmt.Errorf("%s does not obey: %w", r.place.Info.Name, err)
	}
	return nil
}

// ownRules are what a peer of our own does itself: it is late, and loses.
func (r *run) ownRules() hook.Request {
	n, number := r.fleet.Network, r.place.Info.Number
	return hook.Request{Do: hook.DoRules, Rules: &hook.Rules{
		Delay: n.Delay[number].Mean, Jitter: n.Delay[number].By, Loss: float64(n.Loss[number]),
	}}
}

// filter has the helper filter what others send to the peer. A peer gets one with the first rule that needs it.
func (r *run) filter(ctx context.Context) error {
	if r.foundPaused {
		return nil // The filters of the other peers suffice to keep it from linking.
	}
	rules := r.filters()
	r.mu.Lock()
	had := r.helper != nil
	r.mu.Unlock()
	if !had && len(rules.Cut)+len(rules.Lossy) == 0 && !r.fleet.attached {
		return nil
	}
	if !had && r.fleet.IsPaused(r.place) {
		return errors.New("it is paused, and a helper could not talk to it: resume it first")
	}
	s, err := r.help(ctx)
	if err != nil {
		return err
	}
	_, err = s.agent.Do(ctx, hook.Request{Do: hook.DoRules, Rules: rules})
	return err
}

// filters are the rules of a helper: which peers it cuts off, and what it loses or delays for peers that cannot do so themselves.
func (r *run) filters() *hook.Rules {
	f, number := r.fleet, r.place.Info.Number
	rules := f.cutRules(number)
	rules.Lossy = map[string]float64{}
	if f.attached {
		rules.Delay, rules.Jitter = f.Network.Delay[number].Mean, f.Network.Delay[number].By
	}
	for _, other := range f.Present() {
		loss := f.Network.Loss[other.Info.Number]
		switch {
		case other == r.place, f.Network.Apart(number, other.Info.Number):
		case loss > 0 && (f.attached || f.foreign):
			for _, s := range other.Run.stations() {
				rules.Lossy[s.mac] = float64(loss)
			}
		}
	}
	return rules
}

// aliases are the names by which others find a peer's container.
func aliases(names ...string) *mobynet.EndpointSettings {
	return &mobynet.EndpointSettings{Aliases: append(names, service)}
}
