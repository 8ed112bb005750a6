package values

import (
	"slices"
	"strings"
)

// recordTopics begins the topics of the peers' own records, which no user can set again.
const recordTopics = "$hearsay/"

// Overruled is a value of this peer that lost to one that was set earlier.
type Overruled struct {
	Topic string
	By    string // the name of the peer that set the winner
}

// noteOverruled counts it if v, which replaces old, was set before it. Only a wrong clock causes that. The roster is left out: its
// marks have versions of their own, and a peer repairs its record automatically.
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

// LastOverruled is the last of Stats.Overruled.
func (t *Table) LastOverruled() Overruled { return t.overruled }

// StillOverruled returns the users' overruled values whose topics have not changed since, in the order of the topics.
func (t *Table) StillOverruled() (list []Overruled) {
	for v := range t.outdated {
		list = append(list, Overruled{v.Topic, v.Name})
	}
	slices.SortFunc(list, func(a, b Overruled) int { return strings.Compare(a.Topic, b.Topic) })
	return list
}
