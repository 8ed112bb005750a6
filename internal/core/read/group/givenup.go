package group

import (
	"strings"
	"time"
)

// GivenUpPrefix is the prefix of an error text which says that a member discarded a message and continued.
const GivenUpPrefix = "given up: "

// GivenUp is a member's last error about a message that it discarded, which is an error that starts with GivenUpPrefix.
// Other errors are cleared by the next acknowledgement. This one stays in the shard's record, even when another member takes
// over, because the message was never handled. The zero value means no error.
type GivenUp struct {
	Text string
	At   time.Time
}

// storedGivenUp is the stored form of GivenUp. It has an age instead of a timestamp, so it does not depend on wall clocks.
type storedGivenUp struct {
	Text  string `json:"text"`
	AgeMS int64  `json:"age_ms"` // the error's age when the record was written
}

// note records a member's error if the error is about a discarded message.
func (g *GivenUp) note(now time.Time, text string) {
	if strings.HasPrefix(text, GivenUpPrefix) {
		*g = GivenUp{Text: text, At: now}
	}
}

// keepLater replaces g if the other is later.
func (g *GivenUp) keepLater(other GivenUp) {
	if other.At.After(g.At) {
		*g = other
	}
}

func (g *GivenUp) store(now time.Time) storedGivenUp {
	if g.Text == "" {
		return storedGivenUp{}
	}
	return storedGivenUp{Text: g.Text, AgeMS: now.Sub(g.At).Milliseconds()}
}

// lastGivenUp returns the latest GivenUp in a shard's records, which may come from both sides of a partition. The function
// written returns the time at which a record was written.
func (b board) lastGivenUp(shard int, written func(*entry) time.Time) (last GivenUp) {
	for _, e := range b {
		if e.Shard == shard && e.GivenUp.Text != "" {
			ago := time.Duration(e.GivenUp.AgeMS) * time.Millisecond
			last.keepLater(GivenUp{Text: e.GivenUp.Text, At: written(e).Add(-ago)})
		}
	}
	return last
}

// adoptGivenUp updates s.givenUp from the records that other holders wrote for this shard.
func (s *shard) adoptGivenUp(now time.Time) {
	written := func(e *entry) time.Time { return now.Add(-age(&e.value, now)) }
	s.givenUp.keepLater(s.group.board.lastGivenUp(s.index, written))
}
