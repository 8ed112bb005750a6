package watch

import (
	"time"

	"hearsay/peer/node"
)

// environment is the settings, the time, and the kind of fleet. All parts may read its fields.
type environment struct {
	cfg     Config    // the settings, with defaults, and with the retention that the peers report
	now     time.Time // the latest time of any input
	foreign bool      // the peers are of another system
	nodes   bool      // the peers speak Maelstrom's protocol: see expected_nodes.go
}

func (env *environment) advance(to time.Time) { env.now = later(env.now, to) }

// follow notes the kind of fleet.
func (env *environment) follow(foreign bool) { env.foreign = foreign }

// forever is how long nodes keep their values.
const forever = 100 * 365 * 24 * time.Hour

func (env *environment) followNodes() {
	env.nodes = true
	env.cfg.Retain = forever
}

// learnRetention takes a peer's word for how long and how much peers keep: a lab that only attaches does not know their
// flags. It assumes that all have the same. Peers of earlier versions do not tell.
func (env *environment) learnRetention(s *node.MessageStatus) {
	if s.RetainMS > 0 && s.RetainBytes > 0 {
		env.cfg.Retain = time.Duration(s.RetainMS) * time.Millisecond
		env.cfg.RetainBytes = s.RetainBytes
	}
}
