package values

import (
	"fmt"
	"slices"
	"strings"
)

// The roster is the list of a site's machines (package roll). Each peer stores its own entry as a value in the table. These
// values do not count toward the users' limits or the statistics.

const (
	// RosterTopics is the topic prefix of the machines' records. The machine's name follows.
	RosterTopics = "$hearsay/member/"
	// NamesakeTopics is the topic prefix for a machine whose name another machine has too. The name and the ID of the
	// machine's data folder follow.
	NamesakeTopics = "$hearsay/namesake/"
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

// IsRosterTopic reports whether a topic is that of a machine's record.
func IsRosterTopic(topic string) bool {
	return strings.HasPrefix(topic, RosterTopics) || strings.HasPrefix(topic, NamesakeTopics)
}

func isRoster(topic string, text int) bool { return IsRosterTopic(topic) && text <= maxRosterText }

func (v *Value) isRoster() bool { return isRoster(v.Topic, len(v.Text)) }

// RosterRevision returns a number that increases whenever a machine's record or its deletion enters or leaves the table.
func (t *Table) RosterRevision() uint64 { return t.roster.changes }

// Roster returns the machines' records and their deletions, sorted by topic. The list is valid until the table changes.
func (t *Table) Roster() []*Value { return t.machines }

// countMachine adds v to the roster if sign is 1, and removes it if sign is -1.
func (t *Table) countMachine(v *Value, sign int) {
	t.roster.add(v, sign)
	i, _ := slices.BinarySearchFunc(t.machines, v.Topic, func(v *Value, topic string) int { return strings.Compare(v.Topic, topic) })
	if sign > 0 {
		t.machines = slices.Insert(t.machines, i, v)
	} else {
		t.machines = slices.Delete(t.machines, i, i+1)
	}
}

func (t *Table) checkRosterRoom(topic string) error {
	if old := t.byTopic[topic]; t.roster.count < MaxRoster || old != nil && !old.Deleted() {
		return nil
	}
	return fmt.Errorf("%w: the roster has %d machines: forget those that are gone, with `hearsay members --remove`", ErrFull, MaxRoster)
}
