package roll

import (
	"slices"
	"time"

	"hearsay/internal/core/log/loss"
	"hearsay/internal/core/wire"
)

// A message is announced before it is saved, so a crash can destroy one that other peers have heard of. They
// cannot tell that from a slow line. So the first running machine of the roster makes an inquiry: a roll call
// that asks how far each peer has got with those publishers.
//
// An acknowledged message is in the folder of its publisher, or of the machine that took it from a sender. If
// no peer has more than the caller, the message is void (package loss). The publisher's folder must have had the
// publisher's run: a new disk or an older copy says nothing of what was acknowledged. But a snapshot from the middle
// of that run looks like a crash. So each other machine that may have saved the message must answer too.

const (
	// inquireEvery is the interval between inquiries, and how long a message must have been missing. Two
	// intervals and the wait for the answers are shorter than the 30 seconds after which a read fails.
	inquireEvery = 10 * time.Second
	// maxWanted limits the publishers in one inquiry. They are drawn at random, so that each gets its turn.
	maxWanted = 16
)

// inquiry is the state of this peer's last inquiry.
type inquiry struct {
	askedAt  time.Time
	wanted   []loss.Expected // The messages for which no answer has given a reason to wait.
	answered Runs
	vouched  map[uint64]bool // The publishers whose run a folder has had.
}

// inquire ends or begins an inquiry if that is due. It needs no deadline, because the log's checks wake a
// peer that lacks a message.
func (r *Roster) inquire(now time.Time) {
	q, log := &r.inquiry, r.peer.Log
	if len(q.wanted) > 0 && now.Sub(q.askedAt) >= AnswerWithin {
		for _, x := range q.wanted {
			if r.haveKeepersAnswered(now, x) && (q.vouched[x.Publisher] || r.machineOf(x) == "") {
				log.Void(x)
			}
		}
		q.wanted = nil
	}
	if !log.Evidence().Lacking() || now.Sub(q.askedAt) < inquireEvery {
		return
	}
	*q = inquiry{askedAt: now, wanted: r.findWanted(now), answered: Runs{}, vouched: map[uint64]bool{}}
	if len(q.wanted) == 0 {
		return
	}
	call := question{Caller: r.peer.ID, At: now.Sub(r.started)}
	for _, x := range q.wanted {
		call.Wanted = append(call.Wanted, x.Publisher)
	}
	r.post(CallTopic, call.text())
	r.weigh(now, r.peer.ID, r.peer.Name, r.answerInquiry(call))
}

// findWanted returns the messages about which this peer should ask, at most one for each publisher.
func (r *Roster) findWanted(now time.Time) (wanted []loss.Expected) {
	machines := r.directory(now).machines
	first := slices.IndexFunc(machines, func(m *Machine) bool { return m.Folder && !m.isAbsent() })
	if first < 0 || machines[first].Run != r.peer.ID || !r.peer.HasJoined() {
		return nil
	}
	index := map[uint64]int{}
	for x := range r.peer.Log.Expected() {
		i, isListed := index[x.Publisher]
		if !isListed {
			index[x.Publisher] = len(wanted)
			wanted = append(wanted, x)
			continue
		}
		// A forwarded announcement has the date of its forwarding, so the earlier date is the better one.
		wanted[i].Published = min(wanted[i].Published, x.Published)
		wanted[i].Seq = max(wanted[i].Seq, x.Seq)
		wanted[i].Since = max(wanted[i].Since, x.Since)
	}
	wanted = slices.DeleteFunc(wanted, func(x loss.Expected) bool {
		if !x.IsReviewed() || r.peer.Log.Instant(now)-x.Since < inquireEvery {
			return true
		}
		keepers := r.keepersOf(now, x)
		return len(keepers) == 0 || slices.ContainsFunc(keepers, (*Machine).isAbsent)
	})
	if len(wanted) > maxWanted {
		r.cfg.Rand.Shuffle(len(wanted), func(i, j int) { wanted[i], wanted[j] = wanted[j], wanted[i] })
	}
	return wanted[:min(len(wanted), maxWanted)]
}

// keepersOf returns the machines whose folders may have x. It returns nil if x may have been acknowledged by a
// peer without a folder, or by one that is not on the roster.
func (r *Roster) keepersOf(now time.Time, x loss.Expected) (keepers []*Machine) {
	d, name := r.directory(now), r.machineOf(x)
	isNamed := len(d.allByName[name]) > 0
	wasRemoved := func(removal Removal) bool { return removal.At >= x.Published }
	if !isNamed && (!r.peer.Log.Evidence().OnlyFolders() || r.HasLostStranger() || slices.ContainsFunc(r.Removals(now), wasRemoved)) {
		return nil
	}
	for _, m := range d.machines {
		switch {
		case r.hadStopped(m, x):
		case m.Folder:
			keepers = append(keepers, m)
		case !isNamed || m.Name == name:
			return nil
		}
	}
	return keepers
}

// hadStopped reports whether m was stopped before x was published. The date of x may be too late, so the
// publisher's last message that has arrived decides.
func (r *Roster) hadStopped(m *Machine, x loss.Expected) bool {
	o := r.peer.Log.OriginOf(x.Publisher)
	return m.state == stopped && o != nil && o.Upto > 0 && m.Written.Sub(r.started) < o.EstimatedPublished()-unnoticedFor
}

// machineOf returns the name of the peer that has published x. It is empty if this peer does not know it,
// and for a one-shot sender, which may have handed x to any machine.
func (r *Roster) machineOf(x loss.Expected) string {
	if o := r.peer.Log.OriginOf(x.Publisher); o != nil && !o.ID.IsOneShot() {
		return o.Name
	}
	return ""
}

func (r *Roster) haveKeepersAnswered(now time.Time, x loss.Expected) bool {
	keepers := r.keepersOf(now, x)
	isSilent := func(m *Machine) bool { return m.isAbsent() || r.inquiry.answered[m.Run] == "" }
	return len(keepers) > 0 && !slices.ContainsFunc(keepers, isSilent)
}

func (r *Roster) answerInquiry(call question) answer {
	log := r.peer.Log
	a := answer{question: call, Runs: slices.Clone(r.identity.runs)}
	for _, publisher := range call.Wanted {
		if seq := log.LastAccounted(publisher); seq > 0 {
			a.Marks = append(a.Marks, mark{Publisher: publisher, Seq: seq})
		}
		if o := log.OriginOf(publisher); o != nil && o.Local {
			a.Runs = append(a.Runs, o.ID.ID())
		}
	}
	return a
}

// weigh processes a peer's answer to the current inquiry.
func (r *Roster) weigh(now time.Time, run wire.ID, name string, a answer) {
	q, log := &r.inquiry, r.peer.Log
	if r.directory(now).byRun[run] != nil {
		q.answered[run] = name
	}
	for _, x := range q.wanted {
		if o := log.OriginOf(x.Publisher); o != nil && slices.Contains(a.Runs, o.ID.ID()) {
			q.vouched[x.Publisher] = true
		}
	}
	q.wanted = slices.DeleteFunc(q.wanted, func(x loss.Expected) bool {
		hasMore := func(m mark) bool { return m.Publisher == x.Publisher && m.Seq > log.LastAccounted(x.Publisher) }
		return slices.ContainsFunc(a.Marks, hasMore)
	})
}
