package values

import (
	"fmt"
	"strings"
)

// The roster is the list of a site's machines (package roll). Each peer stores its own entry as a value in the table. These
// values do not count toward the users' limits or the statistics.

const (
	// RosterTopics is the topic prefix of the machines' records. The machine's name follows.
	RosterTopics = "$hearsay/member/"
	// MaxRoster is how many machines may have a record: ten times the largest site that was tested. Further machines get no
	// record.
	MaxRoster = 1024
	// maxRosterText is the maximum size of a record. A larger value under RosterTopics counts as an ordinary value.
	maxRosterText = 512
)

// tally counts a subset of a table's values.
type tally struct {
	count, deletions, bytes int
	changes                 uint64 // how often a value has entered or left the subset
}

func (c *tally) add(v *Value, sign int) {
	c.changes++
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

// RosterRevision returns a number that increases whenever a machine's record or its deletion enters or leaves the table.
func (t *Table) RosterRevision() uint64 { return t.roster.changes }

func (t *Table) checkRosterRoom(topic string) error {
	if old := t.byTopic[topic]; t.roster.count < MaxRoster || old != nil && !old.Deleted() {
		return nil
	}
	return fmt.Errorf("%w: the roster has %d machines: forget those that are gone, with `hearsay members --remove`", ErrFull, MaxRoster)
}
