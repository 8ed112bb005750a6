package outbox

import (
	"slices"
	"time"

	"hearsay/internal/core/planted"
	"hearsay/internal/core/send/replica"
)

const (
	// longRunning is how long a peer without a disk must have run before it confirms that it holds a copy of a neighbor's
	// messages. Flush uses the same threshold.
	longRunning = time.Second
	// maxPromises limits the batches of answers that wait for a sync. At the limit, the neighbors' queries stay queued.
	maxPromises = 64
)

// promise is a batch of confirmations that this peer holds neighbors' messages. It is sent once those messages are synced to
// disk.
type promise struct {
	synced  *ticket
	answers []replica.Answer
}

// serve answers the neighbors' queries about which of their messages this peer has stored.
func (o *Outbox) serve(now time.Time) {
	o.keepPromises()
	replicas := o.core.Replicas()
	if !o.cfg.Visitor {
		replicas.ReportProgress(now, o.core.Log())
	}
	switch {
	case !replicas.Wanted():
	case o.cfg.Visitor, o.closed, o.cfg.Disk == nil && now.Sub(o.started) < longRunning, o.diskErr() != nil:
		replicas.Decline()
	case o.cfg.Disk == nil, planted.On(planted.HoldUnsynced):
		send(replicas.Serve(now, o.core.Log()))
	case len(o.promises) < maxPromises && !o.Save(): // every message in the log has been passed to the disk
		if answers := replicas.Serve(now, o.core.Log()); len(answers) > 0 {
			o.promises = append(o.promises, promise{o.cfg.Disk.Borrow().ticket(nil), answers})
			o.cfg.Disk.Return()
			o.keepPromises() // everything may be synced already
		}
	}
}

func (o *Outbox) keepPromises() {
	if len(o.promises) == 0 {
		return
	}
	o.cfg.Disk.Borrow()
	defer o.cfg.Disk.Return()
	o.promises = slices.DeleteFunc(o.promises, func(p promise) bool {
		if p.synced.done && p.synced.err == nil {
			send(p.answers)
		}
		return p.synced.done
	})
}

func send(answers []replica.Answer) {
	for _, a := range answers {
		a.Send()
	}
}
