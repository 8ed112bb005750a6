package sim

import (
	"errors"
	"fmt"
)

// A step of the saver takes no virtual time, so one that never ends would hang the simulator itself. Its disk stops it.

// maxAppends is more than one step writes, even if it copies every segment of a folder.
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

// boundedStep is a step of the saver. One that does not end breaks the rule "hang".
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
			h.w.judge.violate("hang", fmt.Sprintf("one step of the saver of %s has made over %d writes", h.Name, maxAppends))
			err = errRunaway
		}
	}()
	return step()
}
