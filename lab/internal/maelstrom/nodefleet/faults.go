package nodefleet

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"hearsay/lab/internal/fleet"
	"hearsay/lab/internal/maelstrom/client"
)

const (
	// startIdle is how long nodes may be idle without answering init and topology. Time in which a node is busy does not
	// count, because the node may be compiling or the host may be overloaded. startWithin limits the total time. The lab
	// checks every startRound.
	startIdle   = 10 * time.Second
	startWithin = 2 * time.Minute
	startRound  = time.Second
	// exitWithin is how long a node may take to exit, after SIGTERM or the end of its input. Then it is killed.
	exitWithin = 2 * time.Second
)

func (f *Fleet) Can(fleet.FaultKind) error { return nil }

func (f *Fleet) Do(ctx context.Context, fault fleet.Fault) error {
	f.doing.Lock()
	defer f.doing.Unlock()
	defer f.flush()
	hit, err := f.apply(fault)
	if err != nil {
		return err
	}
	switch fault.Kind {
	case fleet.Start:
		for _, p := range hit {
			f.run(p)
		}
		return f.awaitStart(ctx, hit)
	case fleet.Kill:
		finish(hit, 0)
	case fleet.Stop:
		err = signalAll(hit, fault.Kind)
		finish(hit, exitWithin)
	case fleet.Pause, fleet.Resume:
		err = signalAll(hit, fault.Kind)
	}
	return err
}

// apply applies a fault to the cluster, and returns the affected processes.
func (f *Fleet) apply(fault fleet.Fault) (hit []*process, err error) {
	f.lock()
	defer f.unlock()
	if f.life.Err() != nil {
		return nil, errClosed
	}
	if err := f.cluster.Network.Check(fault); err != nil {
		return nil, err
	}
	for _, number := range fault.Peers {
		if fault.Kind == fleet.Start {
			f.prepare(number)
		}
		hit = append(hit, f.processes[number])
	}
	f.cluster.Do(fault)
	return hit, nil
}

// awaitStart waits until the nodes have answered init and topology, and ends those that do not.
func (f *Fleet) awaitStart(ctx context.Context, all []*process) error {
	starting := func(p *process) bool { return errors.Is(f.cluster.Clients.Started(p.number), client.ErrStarting) }
	late := slices.Clone(all)
	idle := time.Duration(0)
	for began := time.Now(); len(late) > 0 && idle < startIdle && time.Since(began) < startWithin; {
		round, cancel := context.WithTimeout(ctx, startRound)
		err := f.until(round, func() bool {
			late = slices.DeleteFunc(late, func(p *process) bool { return !starting(p) })
			return len(late) == 0
		})
		cancel()
		if ctx.Err() != nil || errors.Is(err, errClosed) {
			return err
		}
		if !slices.ContainsFunc(late, func(p *process) bool { return p.kept.working() }) {
			idle += startRound
		}
	}
	var failed []*process
	f.lock()
	for _, p := range all {
		if starting(p) {
			f.cluster.Clients.GiveUp(p.number)
		}
		if f.cluster.Clients.Started(p.number) != nil {
			p.input.close()
			failed = append(failed, p)
		}
	}
	f.unlock()
	if len(failed) == 0 {
		return nil
	}
	finish(failed, exitWithin)
	f.lock()
	defer f.unlock()
	return cmp.Or(f.cluster.Clients.Started(failed[0].number), errClosed)
}

func signalAll(all []*process, fault fleet.FaultKind) (err error) {
	for _, p := range all {
		err = errors.Join(err, p.kept.signal(fault))
	}
	return err
}

// finish gives processes some time to exit, kills them, and waits until they have gone.
func finish(all []*process, grace time.Duration) {
	deadline := time.Now().Add(grace)
	for _, p := range all {
		select {
		case <-p.gone:
		case <-time.After(time.Until(deadline)):
			p.kill()
		}
	}
	for _, p := range all {
		<-p.gone
	}
}
