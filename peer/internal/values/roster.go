package values

import (
	"fmt"
	"strings"
)

// The records of the roster (package roll) are values that no user has set. So they take none of the users' room, are in none of
// the counts, and are not copied for neighbors of earlier releases, whose readers would get them.

const (
	// RosterTopics and its name are the topic of a machine's record.
	RosterTopics = "$hearsay/member/"
	// MaxRoster is how many machines may have a record: ten times the largest site that was tried. A further one gets none.
	MaxRoster = 1024
	// maxRosterText is the longest record. A longer value under RosterTopics counts as any other.
	maxRosterText = 512
)

// tally counts a share of a table's values.
type tally struct{ count, deletions, bytes int }

func (c *tally) add(v *Value, sign int) {
	if v.Deleted() {
		c.deletions += sign
		return
	}
	c.count += sign
	c.bytes += sign * v.weight
}

func isRoster(topic string, text int) bool {
	return strings.HasPrefix(topic, RosterTopics) && text <= maxRosterText
}

func (v *Value) isRoster() bool { return isRoster(v.Topic, len(v.Text)) }

func (t *Table) checkRosterRoom(topic string) error {
	if old := t.byTopic[topic]; t.roster.count < MaxRoster || old != nil && !old.Deleted() {
		return nil
	}
	return fmt.Errorf("%w: the roster has %d machines: forget those that are gone, with `peer members --forget`", ErrFull, MaxRoster)
}
