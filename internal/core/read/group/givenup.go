package group

import (
	"strings"
	"time"
)

// GivenUpPrefix begins the text of an error after which a member has continued without the message.
const GivenUpPrefix = "given up: "

// GivenUp is the last error with GivenUpPrefix. Any other error ends with the next confirmation. This one stays in the shard's
// record, and passes to later holders, since the message is still unhandled. The zero value is none.
type GivenUp struct {
	Text string
	At   time.Time
}

// storedGivenUp is a GivenUp in a record. It has an age and no date, so no wall clock matters.
type storedGivenUp struct {
	Text  string `json:"text"`
	AgeMS int64  `json:"age_ms"` // when the record was written
}

// note takes a member's error, if that is about a message that was given up.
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

// lastGivenUp returns the latest of a shard's records, which may be from both sides of a partition. Written dates a record.
func (b board) lastGivenUp(shard int, written func(*entry) time.Time) (last GivenUp) {
	for _, e := range b {
		if e.Shard == shard && e.GivenUp.Text != "" {
			ago := time.Duration(e.GivenUp.AgeMS) * time.Millisecond
			last.keepLater(GivenUp{Text: e.GivenUp.Text, At: written(e).Add(-ago)})
		}
	}
	return last
}

// adoptGivenUp takes what other holders have given up in this shard.
func (s *shard) adoptGivenUp(now time.Time) {
	written := func(e *entry) time.Time { return now.Add(-age(&e.value, now)) }
	s.givenUp.keepLater(s.group.board.lastGivenUp(s.index, written))
}
