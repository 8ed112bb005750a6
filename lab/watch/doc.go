// Package watch is what the lab knows: which peers there are and how they are linked, how each message travelled and
// when, what was broken and how it healed, for now and for the last ten minutes.
//
// [Model] is a state machine without sockets, clock, goroutines or locks. It takes a fleet's events, the peers' statuses and
// their spans. Each of those may come late, twice or not at all: what is not known is left open, never guessed. It answers
// with views for people: a [State] and the batches that change it, an [Account] of one message, [Figures].
//
// [Watch] is the shell around it, and holds the lock. It listens to a fleet, asks peers for their status and their tables now
// and then, and tells subscribers of changes. It never touches the fleet otherwise.
//
// # Terms
//
//	place      a peer's number in the fleet, which stays when the peer starts again
//	run        one life of the peer in a place
//	visitor    a peer that the lab did not start, and that only its neighbors report
//	node       a user's own program that speaks Maelstrom's protocol
//	end        what one peer reports of a link. The two ends add up to a Link
//	side       peers between which the network is not cut
//	component  running peers that reach one another over links. Exported names and the page call it a part
//	whole      on each side, the running peers are one good mesh, by the rule of package topology
//	fault      something that was done to peers or to the network. It is observed if the lab did not make it
//	heal       one peer's repair, from the loss of a link until its outgoing slots are full or nobody is left to dial.
//	           Also called a healing. The fault fleet.Heal is something else: it makes the network whole
//	healed     of a fault: the mesh is whole again. Recovery.Healed and the figure healed_ms time that, and not a heal
//	steady     nothing has been broken for a while, and the tree of eager links has formed
//	hop        what is known of one message at one run: its delivery, or why it was dropped, and its duplicates
//	expected   a peer should get the message. Exported names call that owed
//	standing   whether a message is expected at a peer, and whether it has come
//	holding    whether a peer has a message now
//	open       a message or a fault of which more may still be learned. A message that is not open is closed
//	forgotten  a message that was pushed out by newer ones, and is left only in the figures
//
// # Parts
//
// A Model has these. Each is declared in the file that is named here, and goes on in the files whose names begin alike.
//
//	environment   environment.go  the settings, the time, and the kind of fleet
//	eventLog      events.go       the newest events, for people
//
// The topology:
//
//	roster        roster.go       places and runs, and what each peer reports of itself
//	topology      topology.go     links, components and the network; whether the mesh is whole
//	discoveries   discoveries.go  how peers found each other
//	steadyState   steady.go       when nothing was broken, and what the peers counted then
//
// The faults and heals:
//
//	faultLog      faults.go       faults and heals, which caused which, and how long the recovery took
//	faultTracer   tracer.go       the trace of each fault
//
// The deliveries and the tables:
//
//	messageLog    messages.go     the newest messages, and which of them are open
//	valueTables   tables.go       the kept values of each peer
//	expectations  expected.go     the one rule for which message is expected at which peer
//	ledger        ledger.go       books publications and deliveries, and finds the wrong ones
//
// The views:
//
//	inventory     inventory.go    which peers have a message now
//	explainer     explainer.go    how a message travelled, and why a peer lacks it
//	feed          feed.go         what a page was sent last, and what has changed since
//	answers       answers.go      what nodes answer in workloads that have no messages
//
// [State] and [Figures] are declared in view.go. [Model.Figures] has the topology, the faultLog, the steadyState and the ledger
// fill in their shares, each in its method addFigures.
//
// # Rules
//
// A part holds only parts that are listed above it, and never the Model. It calls their methods, and uses no field of theirs but
// the environment's. Where an input concerns several parts, Model says in which order they run, in the files model_*.go.
//
// Parts hand out pointers to their records, which others only read. The roster changes a place (place.go), the faultLog a [Fault]
// (fault.go), and the ledger and the messageLog a message (message.go). Three further parts each leave one mark on a message.
//
// # Invariants
//
//   - The model's time never goes back, even if an input comes late.
//   - Whether a message is expected at a peer is worked out when it is asked, so that a late report corrects the answer.
//   - A living peer that lacks an overdue or held-up message is in one figure: lost, expired or pending. That goes on when the
//     message is forgotten. Transient messages are in none of the three.
//   - All batches, one after the other, add up to the peers, the links and the cut of the State.
//   - What is remembered has named limits, such as [MaxMessages]. Where one is reached, the oldest goes.
package watch
