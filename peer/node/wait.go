package node

import (
	"context"
	"errors"
	"time"

	"hearsay/internal/core/member/roll"
	"hearsay/peer/internal/diag/unanswered"
	"hearsay/peer/internal/shell/sending"
	"hearsay/peer/node/internal/diagnosis"
	"hearsay/peer/node/internal/folder"
	"hearsay/peer/node/internal/shell"
	"hearsay/peer/node/internal/transport"
)

// WaitCaughtUp and WaitHandedOver poll. The interval starts at waitPauseFirst, and doubles up to waitPauseLongest.
// It starts short because most waits end after one round trip.
const (
	waitPauseFirst   = 5 * time.Millisecond
	waitPauseLongest = stateEvery
)

var errNoLog = errors.New("a node with SendOnly keeps no log of other peers' messages: use Flush, or start it without SendOnly")

// WaitForPeer waits until this node has a link to another peer, so that its messages reach the mesh. The error is the context's
// error or ErrClosed. Use errors.Is: a timeout is wrapped with the reason why the node has no link, such as a missing key.
func (n *Node) WaitForPeer(ctx context.Context) error { return n.monitor.WaitForLink(ctx) }

// WaitOptions configure [Node.WaitCaughtUp] and [Node.WaitHandedOver].
type WaitOptions struct {
	// AllowAlone lets WaitCaughtUp also succeed if the node has searched for other peers and knows of none. Use it at a site
	// that has only one peer.
	AllowAlone bool
	// Progress, if not nil, is called when the wait begins, then a few times a second, and finally with Done set. It runs on
	// the caller's goroutine.
	Progress func(WaitProgress)
}

// WaitProgress describes the progress of [Node.WaitCaughtUp] or [Node.WaitHandedOver].
type WaitProgress struct {
	Done bool `json:"done"`
	// Left is the number of messages that are known to still need copying.
	Left uint64 `json:"left"`
	// Holder is the name of the neighbor that takes over the data in WaitHandedOver. It is empty if there is no such neighbor.
	Holder string `json:"holder,omitempty"`
	// Cause is a code for the reason why the wait continues. It is empty if Done is set.
	// Both waits use "copying", "alone" and "files-lost". WaitCaughtUp also uses "disk-failing" and "values-overflowed".
	// WaitHandedOver also uses "no-disk", "keeps-less" and "disk-behind".
	Cause string `json:"cause,omitempty"`
	// Text describes the progress for a person. Remedy says what to do if the wait does not end.
	Text   string `json:"text"`
	Remedy string `json:"remedy,omitempty"`
}

// WaitCaughtUp waits until this node has all messages and values that its neighbors had at the time of the call. With
// Config.Data, they must also be on the node's disk. The wait cannot account for unreachable peers. If the node's retention
// limits keep only part of a neighbor's log, the final WaitProgress says so.
//
// The error is the context's error or ErrClosed. Use errors.Is: a timeout is wrapped with the cause and the remedy.
func (n *Node) WaitCaughtUp(ctx context.Context, options WaitOptions) error {
	return n.waits.wait(ctx, options.Progress, func(now, since time.Time) WaitProgress {
		return n.waits.catchUpProgress(now, since, options.AllowAlone)
	})
}

// WaitHandedOver waits until one neighbor has all messages and values that this node had at the time of the call. If this node
// has Config.Data, the neighbor must have them on disk. The node's machine can then be retired, provided that its publishers
// stopped before the call. The errors are the same as for [Node.WaitCaughtUp].
func (n *Node) WaitHandedOver(ctx context.Context, options WaitOptions) error {
	return n.waits.wait(ctx, options.Progress, n.waits.handoverProgress)
}

// waits implements WaitCaughtUp and WaitHandedOver. It has no state of its own.
type waits struct {
	shell    *shell.Shell
	sender   *sending.Sender
	links    *transport.Links
	folder   *folder.Folder
	monitor  *diagnosis.Monitor
	roster   *roll.Roster
	sendOnly bool // Config.SendOnly
}

// wait calls the function look on the event loop repeatedly, until its result has Done set.
// It passes each result to report, which may be nil.
func (w *waits) wait(ctx context.Context, report func(WaitProgress), look func(now, since time.Time) WaitProgress) error {
	if w.sendOnly {
		return errNoLog
	}
	var since time.Time
	var last WaitProgress
	poll := func(now time.Time) {
		if since.IsZero() {
			w.sender.Publish() // include the messages that the caller has just published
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

// waitError adds the text and the remedy of the last progress report to a timeout error.
func waitError(ctx context.Context, err error, last *WaitProgress) error {
	if errors.Is(err, ErrClosed) || last.Cause == "" {
		return err
	}
	return unanswered.Explain(ctx, func() string { return last.Text + "; " + last.Remedy })
}
