package values

import (
	"slices"
	"strings"
)

// recordTopics is the prefix of the topics that peers use internally. Users cannot set those values, so StillOverruled does not
// list them.
const recordTopics = "$hearsay/"

// Overruled describes a value that this peer set, and that lost to a value that was set earlier.
type Overruled struct {
	Topic string
	By    string // the name of the peer that set the winner
}

// noteOverruled is called before v replaces old. If this peer set old, and v wins although it was set earlier, some clock is
// wrong. noteOverruled counts that case in Stats.Overruled.
//
// Bundles and the membership records are not counted. A record that marks a machine as missing has a special version,
// and a peer repairs its own record automatically.
func (t *Table) noteOverruled(v, old *Value) {
	if old == nil || !old.Own || old.follows || v.Own || v.Published >= old.Published-ageError || v.isExempt() {
		return
	}
	t.stats.Overruled++
	t.overruled = Overruled{v.Topic, v.Name}
	if !t.remembers(v) || strings.HasPrefix(v.Topic, recordTopics) {
		return
	}
	if t.outdated == nil {
		t.outdated = map[*Value]struct{}{}
	}
	t.outdated[v] = struct{}{}
}

// LastOverruled returns the most recent value that was counted in Stats.Overruled.
func (t *Table) LastOverruled() Overruled { return t.overruled }

// StillOverruled lists the topics in which a write of this peer lost to an older write, and which have not changed since. The
// list is sorted by topic, and omits internal topics.
func (t *Table) StillOverruled() (list []Overruled) {
	for v := range t.outdated {
		list = append(list, Overruled{v.Topic, v.Name})
	}
	slices.SortFunc(list, func(a, b Overruled) int { return strings.Compare(a.Topic, b.Topic) })
	return list
}
