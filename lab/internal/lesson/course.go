package lesson

import (
	"bytes"
	"slices"

	"hearsay/lab/scenario"
	"hearsay/lab/scenarios"
)

// Place says where a scenario stands in the course. The zero value is outside it.
type Place struct {
	Number  int    `json:"number,omitempty"`  // from 1
	Teaches string `json:"teaches,omitempty"` // one line
	Next    string `json:"next,omitempty"`    // the scenario of the next lesson
}

type unit struct{ scenario, teaches string }

// course is the lessons that build on each other, in their order.
var course = []unit{
	{"every-link", "Passing a message over every link reaches all peers, and wastes most copies."},
	{"tree", "A tree over the same links brings each peer one copy."},
	{"graft", "The spare links bring a message around a fault, before it is noticed."},
	{"catch-up", "Both sides of a cut go on, and later get what they missed."},
	{"split-brain", "Both sides of a cut set one value, and the later write wins."},
	{"standby", "A consumer group goes on without its worker's machine, and on both sides of a cut."},
}

// place is a scenario's place. A user's file that hides a lesson of the course has none: it may teach something else.
func place(name string, sc *scenario.Scenario) Place {
	i := slices.IndexFunc(course, func(u unit) bool { return u.scenario == name })
	if i < 0 {
		return Place{}
	}
	shipped, err := scenarios.Files.ReadFile("sim/" + name + ".yaml")
	if err != nil || !bytes.Equal(shipped, sc.Source) {
		return Place{}
	}
	p := Place{Number: i + 1, Teaches: course[i].teaches}
	if i+1 < len(course) {
		p.Next = course[i+1].scenario
	}
	return p
}

// Caption explains a lesson from a moment on, until the next one.
type Caption struct {
	At     float64  `json:"at"`
	Text   string   `json:"text"`
	Frames []string `json:"frames,omitempty"` // the kinds that it is about: see framelog.Kinds
}

// addCaption joins captions of one instant, because the page shows one at a time.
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
