package site

import (
	"context"
	"errors"
	"net/http"
	"os/signal"
	"time"

	"hearsay/peer/api"
	"hearsay/peer/cli/internal/cmdflag"
	"hearsay/peer/cli/internal/consumer"
	"hearsay/peer/cli/internal/exit"
	"hearsay/peer/cli/internal/iostreams"
	"hearsay/peer/cli/internal/target"
	"hearsay/peer/cli/internal/textinput"
	"hearsay/peer/node"
)

// announceRetry is the interval between attempts to reach an unreachable peer. It is short because an attempt is cheap.
const announceRetry = 250 * time.Millisecond

// AnnounceCmd implements `hearsay announce`. It registers a name that every peer lists as present
// for as long as the command runs.
type AnnounceCmd struct {
	target.Peer
	Wait bool     `env:"-" help:"If no peer answers yet, wait for one, for example at boot."`
	Name string   `arg:"" help:"The name, written like a topic, such as till/3."`
	Text []string `arg:"" optional:"" help:"Data to attach to the name, at most 4 KiB. Write - to read it from standard input."`
}

func (c *AnnounceCmd) Run(s *iostreams.Streams) (err error) {
	data := cmdflag.JoinWords(c.Text)
	if len(c.Text) == 1 && c.Text[0] == "-" {
		if data, err = textinput.ReadMessage(s.In, false); err != nil {
			return err
		}
	}
	if err := node.CheckToken(c.Name, data); err != nil {
		return exit.UsageError{Err: err}
	}
	ctx, stop := signal.NotifyContext(context.Background(), iostreams.EndSignals()...)
	defer stop()
	peers := &target.Locator{Asked: c.Peer}
	find := peers.Find
	// held is true once the name has been announced. told is true once the user has been warned
	// about the current outage.
	held, told := false, false
	for {
		ended, err := announceAt(ctx, find, c.Name, data)
		if err == nil {
			s.Sayf("announced %q; it is held until this command ends", c.Name)
			find = peers.Relocate
			held = true
			told = false
			err = <-ended
		}
		switch {
		case ctx.Err() != nil:
			return nil
		case !triesAgain(err, held, c.Wait):
			return err
		case !told:
			s.Sayf("%q is not held; trying again until a peer answers: %v", c.Name, err)
			told = true
		}
		select {
		case <-time.After(announceRetry):
		case <-ctx.Done():
			return nil
		}
	}
}

func announceAt(ctx context.Context, find func() (*api.Client, error), name string, data []byte) (ended <-chan error, err error) {
	peer, err := find()
	if err != nil {
		return nil, err
	}
	return peer.Announce(ctx, name, data)
}

// silentPeer matches the errors with which api.Client reports that a peer is unreachable, has timed
// out or has closed the connection.
type silentPeer interface {
	error
	NoAnswer()
}

// triesAgain reports whether an error may be temporary: the peer is restarting, or it has not started yet and --wait is set.
func triesAgain(err error, answered, wait bool) bool {
	if refusal, ok := errors.AsType[*api.Refusal](err); ok {
		return (answered || wait) && refusal.Status >= http.StatusInternalServerError
	}
	_, absent := errors.AsType[*consumer.AbsentError](err)
	_, silent := errors.AsType[silentPeer](err)
	return answered || wait && (absent || silent)
}
