package lesson

import (
	"bytes"
	"slices"
	"strconv"

	"hearsay/lab/internal/scenario"
	"hearsay/lab/scenarios"
)

// Place is the position of a scenario in the course. The zero value means that the scenario is not part of the course.
type Place struct {
	Order   int    `json:"order,omitempty"`   // the lesson's number, from 1
	Teaches string `json:"teaches,omitempty"` // a one-line summary of the lesson
	Next    string `json:"next,omitempty"`    // the scenario of the next lesson

	// Programs may identify a lesson by these two. The page does not show them.
	Label  string `json:"label,omitempty"`
	Number int    `json:"number,omitempty"` // the label, if that is a number
}

type unit struct{ label, scenario, teaches string }

// course is the lessons that build on each other, in their order.
var course = []unit{
	{"A", "discovery", "A new peer announces itself by multicast, and gets its links without any server."},
	{"B", "healing", "The neighbors of a killed peer notice immediately, and a dial closes the gap."},
	{"1", "every-link", "Passing a message over every link reaches all peers, and wastes most copies."},
	{"2", "tree", "A tree over the same links brings each peer one copy."},
	{"3", "graft", "The lazy links bring a message around a fault, before it is noticed."},
	{"4", "catch-up", "Both sides of a partition keep working, and later get what they missed."},
	{"5", "split-brain", "Both sides of a partition set the same value, and the later write wins."},
	{"6", "standby", "A consumer group keeps working without its worker's machine, and on both sides of a partition."},
}

// place returns a scenario's position in the course. A user's file that overrides a lesson of the course has no position,
// because it may teach something else.
func place(name string, sc *scenario.Scenario) Place {
	i := slices.IndexFunc(course, func(u unit) bool { return u.scenario == name })
	if i < 0 {
		return Place{}
	}
	shipped, err := scenarios.Files.ReadFile("sim/" + name + ".yaml")
	if err != nil || !bytes.Equal(shipped, sc.Source) {
		return Place{}
	}
	p := Place{Label: course[i].label, Order: i + 1, Teaches: course[i].teaches}
	p.Number, _ = strconv.Atoi(p.Label) // A letter gives 0.
	if i+1 < len(course) {
		p.Next = course[i+1].scenario
	}
	return p
}

// Caption is a text that explains a lesson. It is shown from the time At until the next caption.
type Caption struct {
	At     float64  `json:"at"`
	Text   string   `json:"text"`
	Frames []string `json:"frames,omitempty"` // the kinds of frames that the caption explains; see framelog.Kinds
}

// addCaption adds a caption. It merges captions with the same time, because the web page shows only one at a time.
func (l *Lesson) addCaption(c Caption) {
	n := len(l.Captions)
	if n == 0 || l.Captions[n-1].At != c.At {
		l.Captions = append(l.Captions, c)
		return
	}
	last := &l.Captions[n-1]
	last.Text += " " + c.Text
	last.Frames = append(last.Frames, c.Frames...)
}
