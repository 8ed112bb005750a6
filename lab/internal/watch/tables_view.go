package watch

import (
	"cmp"
	"slices"

	"hearsay/internal/quantity"
)

// Tables compares the peers' kept values.
type Tables struct {
	Topics []TopicView `json:"topics"`
	More   int         `json:"more,omitempty"`   // the most values that any table has beyond those in Topics
	Differ bool        `json:"differ,omitempty"` // the complete tables of the living peers differ
	Why    string      `json:"why,omitempty"`    // why the lab cannot read tables; empty if it can
}

// TopicView shows the value of one topic at all peers. A peer is in none of the lists if its table has not been read, or if it
// is down and had no value.
type TopicView struct {
	Topic    string    `json:"topic"`
	State    string    `json:"state"`              // same, diverged, deleted, on-disk, gone or unknown
	Versions []Version `json:"versions"`           // in the order in which they were set
	Without  []int     `json:"without,omitempty"`  // living peers that have no value
	Replaced []string  `json:"replaced,omitempty"` // the texts of the most recent values that were replaced
}

// Version is one value of a topic, with the peers that have it.
type Version struct {
	ID     string `json:"id"` // the ID of the message that set the value
	Text   string `json:"text"`
	By     string `json:"by"`
	Peers  []int  `json:"peers,omitempty"`   // peers that have the value in their tables
	OnDisk []int  `json:"on_disk,omitempty"` // peers that had the value when they ended, and have a data folder
	Gone   []int  `json:"gone,omitempty"`    // peers that had the value when they ended, and have no data folder
}

func (vt *valueTables) view() *Tables {
	v := &Tables{Topics: []TopicView{}, Why: vt.unreadable}
	if v.Why != "" {
		return v
	}
	for _, t := range vt.topics {
		v.Topics = append(v.Topics, vt.viewTopic(t))
	}
	slices.SortFunc(v.Topics, func(a, b TopicView) int { return cmp.Compare(a.Topic, b.Topic) })
	var first *table
	for _, p := range vt.roster.all() {
		last := vt.lastRead(p)
		if !p.Alive || last == nil || last.asked.run != p.Run {
			continue
		}
		first = cmp.Or(first, last)
		v.Differ = v.Differ || last.sum != first.sum
		rest := last.count
		for _, t := range vt.topics {
			if last.entries[t.name].id != "" {
				rest--
			}
		}
		v.More = max(v.More, rest)
	}
	return v
}

func (vt *valueTables) viewTopic(t *topic) TopicView {
	v := TopicView{Topic: t.name, Versions: []Version{}}
	order := map[string]entry{}
	for _, p := range vt.roster.all() {
		e, known := vt.value(p, t.name)
		if !known || p.OutOfReach {
			continue
		}
		ended := !p.Alive || vt.lastRead(p).asked.run != p.Run
		if e.id == "" {
			if !ended {
				v.Without = append(v.Without, p.Number)
			}
			continue
		}
		i := slices.IndexFunc(v.Versions, func(x Version) bool { return x.ID == e.id })
		if i < 0 {
			i = len(v.Versions)
			v.Versions = append(v.Versions, Version{ID: e.id, Text: e.text, By: e.by})
			order[e.id] = e
		}
		switch x := &v.Versions[i]; {
		case !ended:
			x.Peers = append(x.Peers, p.Number)
		case vt.roster.hasDisk(p):
			x.OnDisk = append(x.OnDisk, p.Number)
		default:
			x.Gone = append(x.Gone, p.Number)
		}
	}
	slices.SortFunc(v.Versions, func(a, b Version) int {
		return cmp.Or(order[a.ID].set.Compare(order[b.ID].set), cmp.Compare(a.ID, b.ID))
	})
	for _, msg := range t.writes {
		if msg.overwritten && msg.text != "" {
			v.Replaced = append(v.Replaced, quantity.Cut(msg.text, maxValue))
		}
	}
	v.State = vt.topicState(t, &v)
	return v
}

func (vt *valueTables) topicState(t *topic, v *TopicView) string {
	live := 0
	for _, x := range v.Versions {
		if len(x.Peers) > 0 {
			live++
		}
	}
	unread := slices.ContainsFunc(vt.roster.all(), func(p *place) bool {
		_, known := vt.value(p, t.name)
		return p.OutOfReach || p.Alive && !p.Visitor && (!known || vt.tableStale(p))
	})
	switch {
	case live > 1, live == 1 && len(v.Without) > 0:
		return "diverged"
	case live == 1:
		return "same"
	case len(t.writes) > 0 && t.writes[len(t.writes)-1].text == "":
		return "deleted"
	case slices.ContainsFunc(v.Versions, func(x Version) bool { return len(x.OnDisk) > 0 }):
		return "on-disk"
	case unread:
		return "unknown"
	}
	return "gone"
}
