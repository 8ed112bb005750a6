package nemesis_test

import (
	"cmp"
	"slices"
	"time"
)

// redone: docs/reference/readers.md, "Consumer groups", says what each fault repeats.
const redone rule = "redone"

const (
	// recentWork is the manual's "about a second", with room for a busy machine.
	recentWork = 3 * time.Second
	// unsavedWork is what a blackout repeats.
	unsavedWork = time.Minute + recentWork
)

// A workHistory is what the members of consumer groups did, and what befell them.
type workHistory struct {
	Writes []write
	Since  time.Duration // the groups must get the writes that began later
	Groups []groupWork
	Causes []cause
}

// groupWork is the jobs of all members of one group.
type groupWork struct {
	Name    string
	Writers []string // whose messages it must get
	Shares  bool     // so its jobs have no order
	Jobs    []job
}

// A job is a message as a member has handled it.
type job struct {
	delivery
	Member  string
	Machine string
	At      time.Duration
	Last    bool // its member was killed before it began another
}

// A cause is a fault that may repeat, once, a job that was done between two times.
type cause struct {
	Step     string
	From, To time.Duration
	Member   string `json:",omitempty"` // only its last job
	Machine  string `json:",omitempty"` // only a job that was done there, the first time or the second
}

func (c cause) explains(first, again job) bool {
	switch {
	case first.At < c.From || first.At > c.To:
		return false
	case c.Member != "": // a command can outlive its member, and so end after its repeat
		return first.Member == c.Member && first.Last || again.Member == c.Member && again.Last
	}
	return c.Machine == "" || first.Machine == c.Machine || again.Machine == c.Machine
}

// A timedStep is one that has been taken.
type timedStep struct {
	step
	began, ended time.Duration
}

// causesOf returns those of a round, after which the mesh and the groups were whole at the given time.
func causesOf(round []timedStep, calm time.Duration) (causes []cause) {
	cuts := slices.ContainsFunc(round, func(s timedStep) bool { return s.action == heal })
	for _, s := range round {
		c := cause{Step: s.String(), From: s.began - recentWork, To: calm}
		switch s.action {
		case killReader:
			c.Member = s.reader
			causes = append(causes, c)
		case partition, deafen:
			if len(round) == 2 { // with nothing but the heal, all members were there before it
				c.To = s.ended
			}
			causes = append(causes, c)
		case heal:
			causes = append(causes, c)
		case kill, terminate, pause:
			// Peers that start in a partition may find no other, which is a blackout of their side.
			blackout := s.action == kill && (cuts || len(s.peers) == len(peerNames))
			for _, c.Machine = range s.peers {
				if blackout {
					c.From = s.began - unsavedWork
					c.Machine = ""
				}
				causes = append(causes, c)
			}
		}
	}
	return causes
}

// checkWork demands of each group what check does of one reader, but allows the repeats that have a cause.
func checkWork(h workHistory) (found []anomaly) {
	index := map[string]int{}
	for i, w := range h.Writes {
		index[w.Text] = i
	}
	for _, g := range h.Groups {
		jobs := slices.SortedStableFunc(slices.Values(g.Jobs), func(a, b job) int { return cmp.Compare(a.At, b.At) })
		r := reading{Reader: g.Name, Writers: g.Writers, Since: h.Since}
		for _, j := range jobs {
			r.Got = append(r.Got, j.delivery)
		}
		found = append(found, slices.DeleteFunc(checkIdentity(h.Writes, index, r), func(a anomaly) bool { return a.Rule == repeated })...)
		found = append(found, checkLoss(history{Writes: h.Writes}, r)...)
		found = append(found, checkRepeats(g.Name, jobs, h.Causes)...)
		if !g.Shares {
			found = append(found, checkOrder(h.Writes, index, r)...)
		}
	}
	return found
}

// checkRepeats demands a cause of its own for each repeat of a message. It uses up the narrow ones first.
func checkRepeats(group string, jobs []job, causes []cause) (found []anomaly) {
	causes = slices.SortedStableFunc(slices.Values(causes), func(a, b cause) int {
		return cmp.Or(cmp.Compare(a.To, b.To), cmp.Compare(b.Member, a.Member), cmp.Compare(b.Machine, a.Machine))
	})
	latest := map[string]job{}
	unused := map[string][]cause{}
	for _, again := range jobs {
		first, repeats := latest[again.Text]
		latest[again.Text] = again
		if !repeats {
			continue
		}
		if unused[again.Text] == nil {
			unused[again.Text] = slices.Clone(causes)
		}
		i := slices.IndexFunc(unused[again.Text], func(c cause) bool { return c.explains(first, again) })
		if i < 0 {
			found = append(found, anomaly{redone, group, again.Text})
			continue
		}
		unused[again.Text] = slices.Delete(unused[again.Text], i, i+1)
	}
	return found
}
