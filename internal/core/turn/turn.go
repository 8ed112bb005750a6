// Package turn has the order in which a peer works after each input: a frame, a call, a deadline, or news from its disk. The node
// and the simulator both end their turns with [End], so the fault search judges the order that users run.
package turn

// Shell is what drives a peer's core. None of its steps blocks.
type Shell interface {
	// Publish gives the core what senders have queued, and answers those whose wait is over.
	Publish()
	// Perform does what the core asks for. The links get what is new.
	Perform()
	// Save gives the disk's writer what is new in the log.
	Save()
	// Deliver gives the local readers what is new in the log.
	Deliver()
	// Tend runs what is built on messages: values and presence. It reports whether that has published in this turn.
	Tend() (published bool)
	// EndFlushes answers the senders that wait until the links have their messages.
	EndFlushes()
	// Fetch has the pages read that the other steps have asked for.
	Fetch()
}

// End ends a turn. The links come first, since a neighbor's latency should include neither our disk nor our readers. The disk comes
// before the readers, so that its write is under way while they work.
func End(s Shell) {
	for again := true; again; {
		s.Publish()
		Output(s)
		again = s.Tend()
	}
	s.EndFlushes()
	s.Fetch()
}

// Output passes on what the core has, and takes no more from senders. It is all of a peer's last turn.
func Output(s Shell) {
	s.Perform()
	s.Save()
	s.Deliver()
}
