package values

import (
	"slices"
	"strings"
)

// recordTopics is the topic prefix of the peers' internal records. Users cannot set these values again.
const recordTopics = "$hearsay/"

// Overruled describes a value that this peer set, and that lost to a value that was set earlier.
type Overruled struct {
	Topic string
	By    string // the name of the peer that set the winner
}

// noteOverruled counts the case that v replaces this peer's value old, although v was set earlier. Only a wrong clock causes
// that. Roster records are exempt: records that mark a machine as missing have special versions, and a peer repairs its own
// record automatically.
func (t *Table) noteOverruled(v, old *Value) {
	if old == nil || !old.Own || old.follows || v.Own || v.Published >= old.Published-ageError || v.isRoster() {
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

// StillOverruled returns the users' overruled values whose topics have not changed since then, sorted by topic.
func (t *Table) StillOverruled() (list []Overruled) {
	for v := range t.outdated {
		list = append(list, Overruled{v.Topic, v.Name})
	}
	slices.SortFunc(list, func(a, b Overruled) int { return strings.Compare(a.Topic, b.Topic) })
	return list
}
