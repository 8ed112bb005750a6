// Package judge decides whether the peers of a simulation keep their guarantees. It knows only what the simulated
// machines of package sim report, and it cannot change a simulation.
//
// A machine reports each event with plain values, by a method whose name begins with Note. From these reports the judge
// keeps its own records: a World, a Host for each machine, the Ledger of published messages, and one record for each
// program, such as a Reader or a Worker. These types are not those of package sim, and do not refer to them. The judge
// may also ask what a peer or a disk holds now. questions.go lists all such questions.
//
// Some rules are checked at once when an event is reported. The judge passes their violations to the function that New
// was given. The other rules are checked on request, by methods that return a Violation, such as World.Undelivered.
//
// allowances.go lists the exceptions that the manual documents.
package judge
