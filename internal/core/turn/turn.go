// Package turn defines the order of a peer's steps after each input: a frame, a call, a deadline, or a result from the disk.
// One such iteration of the event loop is a turn. The node and the simulator both end their turns with [End], so the fault
// search tests the same order that runs in production.
package turn

// Shell is the I/O layer that drives a peer's core, which is its protocol state machines. None of its methods blocks.
type Shell interface {
	// Publish passes queued messages to the core, and replies to the senders whose wait is over.
	Publish()
	// Perform executes the core's effects and passes new messages to the links.
	Perform()
	// Save passes new log entries to the disk writer.
	Save()
	// Deliver passes new log entries to the local readers.
	Deliver()
	// Tend runs the services that are built on messages: values and presence. It reports whether they published anything.
	Tend() (published bool)
	// EndFlushes replies to the senders that are waiting for their messages to reach the links.
	EndFlushes()
	// Fetch starts the disk reads for the log pages that the other steps requested.
	Fetch()
}

// End finishes a turn. The links are served first, so that a neighbor's latency includes neither our disk nor our readers.
// The disk is served before the readers, so that its write runs while the readers work.
func End(s Shell) {
	for again := true; again; {
		s.Publish()
		Output(s)
		again = s.Tend()
	}
	s.EndFlushes()
	s.Fetch()
}

// Output passes the core's output to the links, the disk and the readers, without accepting new messages from senders. A
// peer's last turn consists only of Output.
func Output(s Shell) {
	s.Perform()
	s.Save()
	s.Deliver()
}
