package site

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"hearsay/peer/api"
	"hearsay/peer/cli/internal/cmdflag"
	"hearsay/peer/cli/internal/consumer"
	"hearsay/peer/cli/internal/display"
	"hearsay/peer/cli/internal/exit"
	"hearsay/peer/cli/internal/iostreams"
	"hearsay/peer/cli/internal/progname"
	"hearsay/peer/cli/internal/target"
	"hearsay/peer/node"
)

const (
	// waitRetryEvery is how often a wait tries to reach a peer that does not answer.
	waitRetryEvery = 100 * time.Millisecond
	// waitQuietFor is how long a wait runs before it prints progress. Most waits end sooner.
	waitQuietFor = 500 * time.Millisecond
)

// WaitCmd implements `hearsay wait`, whose subcommands block until a running peer has caught up
// with its neighbors, or has replicated its data to one of them.
type WaitCmd struct {
	CaughtUp   caughtUpCmd   `cmd:"" help:"Wait until a peer has all messages and values that its neighbors have now. Use it after a start."`
	HandedOver handedOverCmd `cmd:"" help:"Wait until all of a peer's current messages and values are replicated to a neighbor. Use it before you retire the machine."`
}

// waitFlags are the flags that both wait commands share.
type waitFlags struct {
	target.Peer
	Timeout *time.Duration `env:"-" help:"Exit 1 after this time, and report what the peer is waiting for. Default: no limit." placeholder:"DURATION"`
}

type caughtUpCmd struct {
	waitFlags
	AllowAlone bool `env:"-" help:"Also succeed if the peer knows no other peer, as at a site with one peer."`
}

type handedOverCmd struct{ waitFlags }

func (c *caughtUpCmd) Run(s *iostreams.Streams) error {
	w := waiter{Streams: s, goal: "caught up", wait: (*api.Client).WaitCaughtUp, allowAlone: c.AllowAlone}
	if !c.AllowAlone {
		w.ifAlone = "; if it is the only peer, add --allow-alone"
	}
	return w.run(&c.waitFlags)
}

func (c *handedOverCmd) Run(s *iostreams.Streams) error {
	w := waiter{Streams: s, goal: "handed over", wait: (*api.Client).WaitHandedOver}
	return w.run(&c.waitFlags)
}

// waiter holds the state of one wait, which continues across restarts of the peer.
type waiter struct {
	*iostreams.Streams
	goal       string // the condition's name in messages, such as "caught up"
	wait       func(*api.Client, context.Context, node.WaitOptions) error
	allowAlone bool
	ifAlone    string // appended to the remedy if the peer has no neighbor

	began   time.Time
	pending string // why the wait goes on, with the remedy
	printed string // the last line of progress
	result  string
}

func (w *waiter) run(flags *waitFlags) error {
	if cmdflag.IsBelowOne(flags.Timeout) {
		return exit.UsageError{Err: errors.New("--timeout must be above 0; leave it out for no limit")}
	}
	ctx := context.Background()
	if flags.Timeout != nil {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, *flags.Timeout)
		defer cancel()
	}
	w.began = time.Now()
	peers := &target.Locator{Asked: flags.Peer}
	for ctx.Err() == nil {
		err := w.try(ctx, peers)
		switch {
		case err == nil:
			return iostreams.WriteLines(w.Out, []byte(w.result+"\n"))
		case ctx.Err() != nil:
		case !mayYetAnswer(err):
			return err
		default:
			w.pending = err.Error()
			w.print(w.pending)
			time.Sleep(waitRetryEvery)
		}
	}
	why := cmp.Or(w.pending, "the peer has not answered; check that it is not paused or overloaded")
	return fmt.Errorf("not %s within --timeout %v: %s", w.goal, *flags.Timeout, why)
}

// try finds the peer, and waits until the condition is met or the peer stops responding.
func (w *waiter) try(ctx context.Context, peers *target.Locator) error {
	peer, err := peers.FindSame()
	if err != nil {
		return err
	}
	return w.wait(peer, ctx, node.WaitOptions{AllowAlone: w.allowAlone, Progress: w.note})
}

func (w *waiter) note(p node.WaitProgress) {
	text := string(display.AppendEscaped(nil, []byte(p.Text))) // escaped, because it includes names that other peers chose
	if p.Done {
		w.result = text
		return
	}
	w.pending = text + "; " + string(display.AppendEscaped(nil, []byte(p.Remedy)))
	if p.Cause == string(node.LogAlone) {
		w.pending += w.ifAlone
	}
	if p.Cause == "copying" { // copying is normal progress, so print no advice
		w.print(text)
		return
	}
	w.print(w.pending)
}

// print shows progress, unless it is the same as before.
func (w *waiter) print(line string) {
	if line == w.printed || time.Since(w.began) < waitQuietFor {
		return
	}
	w.printed = line
	w.Sayf("waiting: %s", progname.Replace(line, w.Program))
}

// noAnswer is the client's error for a peer that is absent, silent, or has hung up.
type noAnswer interface {
	error
	NoAnswer()
}

// mayYetAnswer reports whether err may come from a peer that is starting or restarting.
func mayYetAnswer(err error) bool {
	if refusal, ok := errors.AsType[*api.Refusal](err); ok {
		return refusal.Status >= http.StatusInternalServerError
	}
	_, absent := errors.AsType[*consumer.AbsentError](err)
	_, silent := errors.AsType[noAnswer](err)
	return absent || silent
}
