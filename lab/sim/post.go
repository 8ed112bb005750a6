package sim

import (
	"bytes"
	"errors"
	"fmt"
	"time"

	"hearsay/peer/journal"
	"hearsay/peer/wire"
)

// ErrValuesUnknown is returned for a value that is set at a peer which still waits for the values of the mesh. Try again soon.
var ErrValuesUnknown = errors.New("the peer does not know the values of the mesh yet")

// copyRetry is how soon a copy of a value is tried again while other peers cannot take it.
const copyRetry = 10 * time.Millisecond

// Post is Publish for a message with a topic. With keep, it sets the topic's value.
func (h *Host) Post(head wire.Head, keep bool, text []byte) (seq uint64, err error) {
	if !h.running() || h.stopping {
		return 0, fmt.Errorf("%s does not run", h.Name)
	}
	if err := h.completeHead(&head, keep, len(text)); err != nil {
		return 0, err
	}
	w := h.w
	w.Counts.Events++
	seq = h.mesh.Next()
	if err = h.mesh.PublishHeaded(h.local(), append(wire.AppendHead(nil, &head), text...), wire.Context{}); err == nil {
		w.Ledger.publish(w, h, seq, text)
		if keep {
			w.noteWrite(h, &head, h.mesh.Self(), seq, text)
		}
	}
	h.perform()
	return seq, err
}

// completeHead checks a head, and gives that of a value its version.
func (h *Host) completeHead(head *wire.Head, keep bool, text int) (err error) {
	if _, err := head.Check(); err != nil || !keep {
		return err
	}
	if !h.KnowsValues() {
		return ErrValuesUnknown
	}
	head.Version, err = h.mesh.Log().NextVersion(h.local(), head, text)
	return err
}

// Values are the peer's kept values, in no stated order.
func (h *Host) Values() []journal.Message { return h.mesh.Log().Values(nil) }

// KnowsValues reports whether the peer has stopped waiting for the values of the mesh.
func (h *Host) KnowsValues() bool { return h.mesh.KnowsValues() }

// copier is a host's part in copying values forward.
type copier struct {
	body    []byte // of a copy that other peers could not take yet
	waiting bool   // for its retry
}

// publishCopies publishes the copies of values that are due, and reports whether there were any.
func (h *Host) publishCopies() (some bool) {
	c := &h.copier
	for !c.waiting && !h.stopping && (len(c.body) > 0 || h.mesh.CopiesDue()) {
		if len(c.body) == 0 {
			c.body, _ = h.mesh.AppendCopy(nil) // empty if none is left
			continue
		}
		seq := h.mesh.Next()
		if err := h.mesh.PublishCopy(h.local(), c.body); err != nil {
			c.waiting = true
			run := h.run
			h.w.After(copyRetry, func() {
				if h.run == run {
					c.waiting = false
					h.perform()
				}
			})
			break
		}
		_, sealed, _ := bytes.Cut(c.body, []byte("~"))
		_, text, _ := bytes.Cut(sealed, []byte(" "))
		h.w.Ledger.publish(h.w, h, seq, text)
		c.body = nil
		some = true
	}
	return some
}
