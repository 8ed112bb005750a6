package armed

import "fmt"

// The ordinary search has no exemptions. Its Tally counts the schedules in which these situations
// really occurred.
const (
	SecondFault  = "second-fault" // A fault hit while a peer was fetching a backlog, with a narrow line.
	NewMachine   = "new-machine"  // A machine first started when there were acknowledged messages.
	MovedReader  = "moved-reader" // A reader resumed at another peer.
	SendOnce     = "send-once"
	Group        = "group"
	Values       = "values"
	Days         = "days"         // The faults lasted for more than a day.
	LateReader   = "late-reader"  // A new reader or member started at a peer that was fetching a backlog.
	CalmAbsence  = "calm-absence" // Peers ran for longer than the time limit while a machine was away.
	LongAbsence  = "long-absence" // They did so for more than 15 minutes.
	HistoryAgain = "history"      // A read of history had to repeat one from before a clean restart.
	Retry        = "retry"        // A message was sent again with its id.
	Copies       = "copies"       // A message was acknowledged with two copies or more.
	FullLog      = "full-log"     // A peer was sent more than its log holds.
	Retired      = "retired"      // A machine handed its data over, and never returned.
	Removed      = "removed"      // `members --remove` ran for a retired machine.
	Replaced     = "replaced"     // A new machine took the name of a retired one.
	NewWorker    = "new-worker"   // A member of the group was replaced at a peer that was fetching a backlog.
	FalseAlarm   = "false-alarm"  // A reader or a group got a warning, and every acknowledged message.
)

// Situations lists what the ordinary search counts.
var Situations = []string{
	SecondFault, NewMachine, MovedReader, SendOnce, Group, Values, Days,
	LateReader, CalmAbsence, LongAbsence, HistoryAgain, Retry, Copies, FullLog, Retired, Removed, Replaced, NewWorker, FalseAlarm,
}

// situationFloors holds the minimum share of each situation, in percent of at least 1,000 schedules.
var situationFloors = map[string]int{
	SecondFault: 50, NewMachine: 35, MovedReader: 35, SendOnce: 75, Group: 25, Values: 75, Days: 7,
	LateReader: 18, CalmAbsence: 50, LongAbsence: 1, HistoryAgain: 11, Retry: 65, Copies: 60,
	FullLog: 6, Retired: 10, Removed: 4, Replaced: 2, NewWorker: 1,
}

// OutOfBounds returns a message for each situation that an ordinary search has met too rarely.
func (t Tally) OutOfBounds() (list []string) {
	for _, name := range Situations {
		c := t[name]
		if c.Percent() < situationFloors[name] {
			list = append(list, fmt.Sprintf("%s occurred in only %d of %d schedules, which is below its minimum of %d %%", name, c.Armed, c.Subject, situationFloors[name]))
		}
	}
	return list
}
