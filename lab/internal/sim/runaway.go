package sim

import (
	"errors"
	"fmt"
)

// A step of segment.Saver, which writes the log to disk, takes no virtual time. An endless loop in one step would
// therefore hang the simulator itself. The simulated disk counts the writes, and aborts such a step.

// maxAppends is more than the number of writes in any valid step, even one that copies every segment of a folder.
const maxAppends = 10_000

var errRunaway = errors.New("the saver writes without end")

func (d *disk) countAppend() {
	if d.stepping {
		d.appends++
	}
	if d.appends > maxAppends {
		panic(errRunaway)
	}
}

// boundedStep performs one step of the saver. A step that does not end violates the rule "hang".
func (st *hostStorage) boundedStep(sync bool) error {
	return st.bounded(func() error { return st.saving.saver.Step(st.host.local(), sync) })
}

func (st *hostStorage) bounded(step func() error) (err error) {
	h := st.host
	h.disk.stepping = true
	defer func() {
		ranAway := h.disk.appends > maxAppends
		h.disk.stepping = false
		h.disk.appends = 0
		if ranAway && recover() != nil {
			h.w.violate("hang", fmt.Sprintf("one step of the saver of %s has made over %d writes", h.Name, maxAppends))
			err = errRunaway
		}
	}()
	return step()
}
