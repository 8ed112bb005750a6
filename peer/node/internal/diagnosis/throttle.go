package diagnosis

import (
	"fmt"
	"time"

	"hearsay/internal/core/mesh"
)

// throttleLogEvery is the minimum interval between log messages about backpressure.
const throttleLogEvery = time.Minute

// throttleLog records the last log message about backpressure.
type throttleLog struct {
	cause mesh.Throttle
	at    time.Time
}

// watchThrottle logs when lasting backpressure begins, changes its cause, or ends.
func (m *Monitor) watchThrottle(now time.Time) {
	cause := m.shell.Mesh.Throttle()
	if cause == m.throttle.cause || now.Sub(m.throttle.at) < throttleLogEvery {
		return
	}
	m.throttle = throttleLog{cause, now}
	if w, found := throttleWarning(cause); found {
		m.shell.Log.Warn(w.Text, "cause", w.Cause, "remedy", w.Remedy)
	} else {
		m.shell.Log.Info("publishers are no longer slowed down")
	}
}

// throttleWarning returns a warning if a machine has been slowing the publishers down for some seconds.
func throttleWarning(t mesh.Throttle) (w Warning, found bool) {
	if t.Machine == "" {
		return w, false
	}
	machine := t.Machine
	if t.Behind {
		machine += " or a machine that gets its messages from there"
	}
	kind := "events"
	remedy := "send frequent readings as transient messages, or move it to a mesh of its own and bridge only the topics that it needs"
	if t.Transient {
		kind = "transient messages"
		remedy = "publish less, or move it to a mesh of its own and bridge only the topics that it needs"
	}
	return Warning{
		Cause:  "slow-machine",
		Text:   fmt.Sprintf("%s cannot keep up, so all publishers of %s together are limited to 1 MiB a second", machine, kind),
		Remedy: "give that machine a faster network connection, processor or disk, " + remedy,
	}, true
}
