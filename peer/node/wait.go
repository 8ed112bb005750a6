package node

import (
	"context"
	"errors"
	"time"

	"hearsay/peer/internal/roll"
	"hearsay/peer/internal/sending"
	"hearsay/peer/internal/unanswered"
	"hearsay/peer/node/internal/diagnosis"
	"hearsay/peer/node/internal/folder"
	"hearsay/peer/node/internal/shell"
	"hearsay/peer/node/internal/transport"
)

// The pause between two looks of a wait doubles from the first to the longest. Most waits are over after one round trip.
const (
	waitPauseFirst   = 5 * time.Millisecond
	waitPauseLongest = stateEvery
)

var errNoLog = errors.New("a node with SendOnly keeps no log of other peers' messages: use Flush, or start it without SendOnly")

// WaitForPeer returns once this node has a link to another peer, so that what it publishes is heard. The error is the
// context's, or ErrClosed. Use errors.Is: a deadline comes with what keeps the node from a link, such as a missing key.
func (n *Node) WaitForPeer(ctx context.Context) error { return n.monitor.WaitForLink(ctx) }

// WaitOptions are those of [Node.WaitCaughtUp] and [Node.WaitHandedOver].
type WaitOptions struct {
	// AllowAlone also ends WaitCaughtUp once the node has looked for other peers, and knows of none. It is for a site with one peer.
	AllowAlone bool
	// Progress is called at once, then a few times a second, and with Done at the end. It runs on the caller's goroutine, and may be nil.
	Progress func(WaitProgress)
}

// WaitProgress says how far a wait has come.
type WaitProgress struct {
	Done bool `json:"done"`
	// Left is how many messages are known to be still to copy.
	Left uint64 `json:"left"`
	// Holder is the name of the neighbor that takes over, in a wait for a handover. It is empty if there is none.
	Holder string `json:"holder,omitempty"`
	// Cause is why the wait goes on: copying, alone or files-lost; for a catch-up also disk-failing or values-overflowed; for a
	// handover also no-disk, keeps-less, disk-behind or older-release. It is empty with Done.
	Cause string `json:"cause,omitempty"`
	// Text says all that in words, and Remedy what to do if it lasts.
	Text   string `json:"text"`
	Remedy string `json:"remedy,omitempty"`
}

// WaitCaughtUp returns once this node has all messages and values that its neighbors had at the call, with Config.Data on its disk.
// It cannot know of peers that are out of reach. If the node's limits keep only a part of a neighbor's log, the last progress says so.
// The error is the context's, or ErrClosed. Use errors.Is: a deadline comes with the cause and the remedy.
func (n *Node) WaitCaughtUp(ctx context.Context, options WaitOptions) error {
	return n.waits.wait(ctx, options.Progress, func(now, since time.Time) WaitProgress {
		return n.waits.catchUpProgress(now, since, options.AllowAlone)
	})
}

// WaitHandedOver returns once one neighbor holds all messages and values that this node had at the call, on a disk if this node has
// Config.Data. The node's machine can then be retired, if its senders had stopped before. The errors are those of [Node.WaitCaughtUp].
func (n *Node) WaitHandedOver(ctx context.Context, options WaitOptions) error {
	return n.waits.wait(ctx, options.Progress, n.waits.handoverProgress)
}

// waits is the part of a node that waits until it has caught up or handed over, and says why that takes time. It keeps no state.
type waits struct {
	shell    *shell.Shell
	sender   *sending.Sender
	links    *transport.Links
	folder   *folder.Folder
	monitor  *diagnosis.Monitor
	roster   *roll.Roster
	sendOnly bool // Config.SendOnly
}

// wait calls look on the loop until that is done.
func (w *waits) wait(ctx context.Context, report func(WaitProgress), look func(now, since time.Time) WaitProgress) error {
	if w.sendOnly {
		return errNoLog
	}
	var since time.Time
	var last WaitProgress
	poll := func(now time.Time) {
		if since.IsZero() {
			w.sender.Publish() // what the caller has just published counts
			now = w.shell.Now()
			since = now
		}
		last = look(now, since)
	}
	for pause := waitPauseFirst; ; pause = min(2*pause, waitPauseLongest) {
		if err := w.shell.Call(ctx, poll); err != nil {
			return waitError(ctx, err, &last)
		}
		if report != nil {
			report(last)
		}
		if last.Done {
			return nil
		}
		select {
		case <-time.After(pause):
		case <-w.shell.Done():
			return ErrClosed
		case <-ctx.Done():
			return waitError(ctx, context.Cause(ctx), &last)
		}
	}
}

// waitError adds the last progress to a deadline.
func waitError(ctx context.Context, err error, last *WaitProgress) error {
	if errors.Is(err, ErrClosed) || last.Cause == "" {
		return err
	}
	return unanswered.Explain(ctx, func() string { return last.Text + "; " + last.Remedy })
}
