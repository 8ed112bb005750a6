package loss

import (
	"testing"
	"time"

	"hearsay/internal/core/log/timing"
)

// The readers of the table. All times are seconds since the peer's start.
var (
	// newReader subscribed at 100. It also takes messages of the five seconds before.
	newReader = timing.Window{Since: 95 * sec, ReportFrom: 100 * sec, UnmarkedFrom: timing.LongAgo}
	// historyReader asked for all retained messages, of which those before 30 may soon expire.
	historyReader = timing.Window{Since: 20 * sec, ReportFrom: 30 * sec, UnmarkedFrom: timing.LongAgo}
	// movedReader subscribed at 50, by another peer's clock, and has resumed here.
	movedReader = timing.Window{Since: 49 * sec, ReportFrom: 50 * sec, UnmarkedFrom: 50 * sec, Margin: 2 * sec}
	// agedReader is a movedReader whose position has dropped the marks from before 80.
	agedReader = timing.Window{Since: 79 * sec, ReportFrom: 50 * sec, UnmarkedFrom: 80 * sec, Margin: 2 * sec}
	// warnedReader is a movedReader that its previous peer has warned of all losses before 70.
	warnedReader = timing.Window{Since: 49 * sec, ReportFrom: 70 * sec, UnmarkedFrom: 50 * sec, Margin: 2 * sec}
)

const sec = time.Second

// Each row gives the earliest date at which the reader expects the message. A row whose name begins
// with "difference" treats one kind of message unlike another, on purpose.
var expectsTable = []struct {
	name  string
	facts ExpectFacts
	from  time.Duration
}{
	// Messages that can be delivered.
	{"a reader continues after its mark, whatever the dates say",
		ExpectFacts{Kind: Available, Window: movedReader, FromPast: true, HasMark: true}, anyDate},
	{"without a mark, it begins at its start time",
		ExpectFacts{Kind: Available, Window: newReader}, 95 * sec},
	{"earlier warnings do not keep a message from it",
		ExpectFacts{Kind: Available, Window: warnedReader, FromPast: true}, 49 * sec},

	// Values from the table.
	{"a value after the mark is expected",
		ExpectFacts{Kind: Value, Window: movedReader, HasMark: true, ReadUntil: 90 * sec}, anyDate},
	{"without a mark, a value is expected from the start time on",
		ExpectFacts{Kind: Value, Window: newReader, ReadUntil: timing.LongAgo}, 95 * sec},
	// A position lists every publisher from which the reader has had a message of the log. It lists
	// none for transient values. Without this row, each resume would repeat those values.
	{"difference: a value is not expected if the reader has read up to a later time",
		ExpectFacts{Kind: Value, Window: movedReader, ReadUntil: 90 * sec}, 90 * sec},
	{"a value that was there when the reader began is not expected, whatever the dates say",
		ExpectFacts{Kind: Value, Window: movedReader, UpToFloor: true}, timing.Never},

	// Messages that the log has removed.
	{"a removed message after the mark is expected",
		ExpectFacts{Kind: Removed, Window: warnedReader, FromPast: true, HasMark: true}, anyDate},
	{"a new reader expects a removed message if it would have got it",
		ExpectFacts{Kind: Removed, Window: newReader}, 95 * sec},
	{"a reader of the history does not rely on messages that are about to expire",
		ExpectFacts{Kind: Removed, Window: historyReader, FromPast: true}, 30 * sec},
	{"a resumed reader is not warned again, except within the margin",
		ExpectFacts{Kind: Removed, Window: warnedReader, FromPast: true}, 68 * sec},
	{"the margin does not reach back beyond the start time",
		ExpectFacts{Kind: Removed, Window: movedReader, FromPast: true}, 49 * sec},

	// Messages that never arrived.
	// A new reader takes the five seconds before its subscription, in case a date is too early. If
	// the log removes such a message, the reader has missed a delivery. A message of 97 that never
	// arrived was not about to be delivered, so a warning would be a false alarm.
	{"difference: a new reader expects one that never arrived only from its subscription on",
		ExpectFacts{Kind: NeverArrived, Window: newReader}, 100 * sec},
	// Missing a removed message advances the mark, so that loss is never reported twice. The report
	// of a message that never arrived leaves the mark alone, because the message may yet come. A
	// position may drop its record of that report, and then only the date prevents a second one.
	{"difference: a mark does not make the date irrelevant",
		ExpectFacts{Kind: NeverArrived, Window: warnedReader, HasMark: true}, 68 * sec},
	{"a message that the reader's first peer had before the start is no loss at another peer",
		ExpectFacts{Kind: NeverArrived, Window: movedReader, UpToFloor: true}, timing.Never},
	{"a mark shows that the publisher was not dropped from the position",
		ExpectFacts{Kind: NeverArrived, Window: agedReader, HasMark: true}, 48 * sec},
	{"without a mark, the time of the dropped marks counts as read",
		ExpectFacts{Kind: NeverArrived, Window: agedReader}, 80 * sec},
	{"a message that the mesh learned of late cannot have been read",
		ExpectFacts{Kind: NeverArrived, Window: agedReader, Late: true}, 50 * sec},
	{"without a mark, the margin still applies to earlier warnings",
		ExpectFacts{Kind: NeverArrived, Window: warnedReader}, 68 * sec},
	{"a late message was not reported again before the margin either",
		ExpectFacts{Kind: NeverArrived, Window: warnedReader, Late: true}, 68 * sec},

	// Losses of which the peer can name no message.
	{"a position from before an outage expects it, whatever the dates say",
		ExpectFacts{Kind: Outage, Window: agedReader, SavedBeforeOutage: true}, anyDate},
	// The margin prevents that a real loss is overlooked. An outage is dated just before the
	// restart, so a margin would warn each reader that starts with the peers. An unnamed loss has
	// no sequence number by which a position could record it, so a margin would repeat its warning
	// after each resume.
	{"difference: an outage gets no margin",
		ExpectFacts{Kind: Outage, Window: warnedReader}, 70 * sec},
	{"difference: an unnamed loss gets no margin",
		ExpectFacts{Kind: Unnamed, Window: warnedReader}, 70 * sec},
	{"an unnamed loss in the time of the dropped marks counts as read",
		ExpectFacts{Kind: Unnamed, Window: agedReader}, 80 * sec},
	{"a reader of the history is warned of unnamed losses as of removed messages",
		ExpectFacts{Kind: Unnamed, Window: historyReader, FromPast: true}, 30 * sec},
}

func TestWhichMessagesAReaderExpects(t *testing.T) {
	for _, row := range expectsTable {
		t.Run(row.name, func(t *testing.T) {
			facts := row.facts
			facts.Published = max(row.from, timing.LongAgo)
			if !Expects(&facts) {
				t.Errorf("a message of %v is not expected", facts.Published)
			}
			facts.Published--
			if got, want := Expects(&facts), row.from == anyDate; got != want {
				t.Errorf("a message of %v is expected: %t, want %t", facts.Published, got, want)
			}
		})
	}
}
