package watch

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"hearsay/lab/quantity"
	"hearsay/peer/wire"
)

type Account struct {
	ID      string    `json:"id"`
	Number  int       `json:"n"`
	Text    string    `json:"text"`
	Size    int       `json:"size"`
	From    int       `json:"from"`
	Name    string    `json:"name"`            // the publisher's
	Probe   bool      `json:"probe,omitempty"` // the lab had it said, to see whether messages flow
	Said    time.Time `json:"said"`
	Sure    bool      `json:"-"`     // its publisher has told of it: before that, Owed is only those that have it
	Heard   int       `json:"heard"` // of the peers that are owed it
	Owed    int       `json:"owed"`
	TookMS  float64   `json:"took_ms"` // until the last of them had it; negative if none has
	Hops    int       `json:"hops"`    // links that the longest way had
	Further int       `json:"further"` // copies beyond the first
	Trace   string    `json:"trace"`
	Traced  bool      `json:"traced"` // the sender of every delivery is known
	Tree    []Telling `json:"tree"`
	Missing []Missing `json:"missing"`
	Others  []Other   `json:"others"`
	Died    bool      `json:"died,omitempty"` // with its publisher, which alone had it

	Topic   string        `json:"topic,omitempty"`
	Headers []wire.Header `json:"headers,omitempty"`
	Kept    bool          `json:"kept,omitempty"`  // it sets its topic's value, or deletes that if the text is empty
	Saved   bool          `json:"saved,omitempty"` // its publisher has acknowledged it after a sync

	Transient bool  `json:"transient,omitempty"` // no peer is promised it: Owed counts those that have it or may yet get it
	TTLMS     int64 `json:"ttl_ms,omitempty"`    // its time to live

	// Held has a letter for each peer, in the order of their numbers, that says what it has of the message now: h has it,
	// p probably has it, d on disk, r replaced, x gone, o too old, ! not yet, n never, - nothing.
	Held string `json:"held,omitempty"`
	// Now says what has become of a message that no living peer has: replaced, on-disk, gone or aged.
	Now string `json:"now,omitempty"`

	MissingSpans MissingSpans `json:"missing_spans"`
	Note         string       `json:"note,omitempty"` // MissingSpans as a sentence
}

// Telling is a line of the tree: one peer, beneath the peer that told it.
type Telling struct {
	Depth int       `json:"depth"` // 0 is the publisher
	Peer  int       `json:"peer"`
	Name  string    `json:"name"`
	From  int       `json:"from"`  // 0 is not known
	AtMS  float64   `json:"at_ms"` // negative if the time of publication is unknown
	How   string    `json:"how"`   // published, eager, grafted, catch-up; empty if not known
	Why   string    `json:"why,omitempty"`
	Hops  int       `json:"hops"`
	Extra bool      `json:"extra,omitempty"` // it was not owed the message
	More  []Further `json:"copies,omitempty"`
	Type  string    `json:"type,omitempty"` // of the message, between a user's own nodes
}

type Further struct {
	From int     `json:"from"`
	Name string  `json:"name"`
	AtMS float64 `json:"at_ms"`
	Type string  `json:"type,omitempty"` // of the message, between a user's own nodes
}

// Missing is a peer that is owed the message and does not have it.
type Missing struct {
	Peer  int        `json:"peer"`
	Name  string     `json:"name"`
	Why   string     `json:"why"`
	Since *time.Time `json:"since,omitempty"`
	Part  []int      `json:"part"`  // peers that it reaches over links, itself included
	Kept  []int      `json:"kept"`  // peers that still have it for this one
	Later bool       `json:"later"` // it is paused or cut off, and cannot have it now
	Until *time.Time `json:"kept_until,omitempty"`
	Gone  bool       `json:"gone"` // no peer keeps it any more
	// Expired says that the peer was cut off or paused for longer than the message was kept.
	Expired bool `json:"expired,omitempty"`
	// ByRound says that the peer has the message's value all the same, from a neighbor's table.
	ByRound bool `json:"by_round,omitempty"`
}

type Other struct {
	Peer int    `json:"peer"`
	Name string `json:"name"`
	Why  string `json:"why"`
	// OnReturn says that the peer is down, and is owed the message once it has started again.
	OnReturn bool `json:"on_return,omitempty"`
}

// Account tells of a message: by its ID or the beginning of one, its trace's ID, its text, or last.
func (m *Model) Account(what string) (*Account, error) {
	msg, err := m.find(what)
	if err != nil {
		return nil, err
	}
	a := &Account{
		ID: msg.id, Number: msg.number, Text: msg.text, Size: msg.size, From: msg.origin.number, Name: m.sayer(msg), Probe: msg.probe, Said: msg.said, Sure: msg.sure,
		Topic: msg.topic, Headers: msg.headers.List(), Kept: msg.kept, Saved: msg.saved, Transient: msg.transient, TTLMS: msg.ttl.Milliseconds(),
		TookMS: -1, Trace: msg.trace.String(), Traced: true,
		Tree: []Telling{}, Missing: []Missing{}, Others: []Other{},
	}
	m.stand(msg, func(p *place, r *run, what standing) {
		switch {
		case what == hasIt:
			a.Heard++
			h := msg.hopTo(runRef{p.Number, r.number})
			a.TookMS, a.Hops = max(a.TookMS, msg.since(h.at)), max(a.Hops, h.links)
		case what.missing():
			x := m.missing(msg, p, what)
			x.Expired = what == isExpired
			if x.Expired && x.Gone {
				x.Why = "expired: a cut or a pause lasted longer than peers keep messages"
			}
			if x.Expired && m.inTable(msg, p) == holdsIt {
				x.ByRound = true
				x.Why = "has the value, which came by a round: the message had expired"
			}
			a.Missing = append(a.Missing, x)
		case what == outlived || what == passedBy:
			a.Others = append(a.Others, Other{Peer: p.Number, Name: p.called(), Why: whyLapsed(msg, what)})
		case (what == notOwed || what == wasDue || what == diedWith || what == lostToValue || what.unserved()) && p.seen:
			a.Others = append(a.Others, Other{p.Number, p.called(), m.notOwed(msg, p, r, what), m.owedOnReturn(msg, p)})
		}
	})
	a.Owed = a.Heard + len(a.Missing)
	a.Died = m.diedUnread(msg)
	a.Held, a.Now = m.held(msg, m.linkedRuns())
	a.MissingSpans = msg.missingSpans()
	a.Note = a.MissingSpans.String()
	if a.MissingSpans.Publish && m.fromVisitor(msg) {
		a.Note += "; a visitor's messages have a path only if it sends its spans to the lab's --otlp address"
	}
	m.tree(a, msg)
	return a, nil
}

func (m *Model) sayer(msg *message) string {
	if msg.origin.number > 0 {
		return m.name(msg.origin.number)
	}
	return msg.name
}

func (m *Model) find(what string) (*message, error) {
	l := &m.messages
	if what == "last" || what == "" || len(l.order) == 0 {
		for _, msg := range slices.Backward(l.order) {
			if msg.shown() && !msg.probe {
				return msg, nil
			}
		}
		return nil, fmt.Errorf("no message was sent yet (lab send hello)")
	}
	if msg := l.byID[what]; msg != nil {
		return msg, nil
	}
	var found, probe *message
	for _, msg := range slices.Backward(l.order) {
		if msg.trace.String() == what || msg.text == what && !msg.probe || m.nodes && msg.labelled(what) {
			return msg, nil
		}
		if msg.text == what && probe == nil {
			probe = msg
		}
		if len(what) >= 4 && strings.HasPrefix(msg.id, what) {
			if found != nil {
				return nil, fmt.Errorf("%s begins the ids of several messages: give more of it", quantity.Quote(what, 60))
			}
			found = msg
		}
	}
	found = cmp.Or(found, probe)
	if found == nil {
		return nil, fmt.Errorf("no message %s is known: name one by its id, its trace id or its text, or say last (the newest %d are remembered)", quantity.Quote(what, 60), MaxMessages)
	}
	return found, nil
}

// tree fills in how the message travelled, depth first, the earlier first.
func (m *Model) tree(a *Account, msg *message) {
	const publisher, unknown = -1, -2
	told := map[int][]int{} // deliveries by the delivery of their sender
	for i := range msg.hops {
		h := &msg.hops[i]
		a.Further += len(h.copies)
		if !h.delivery() {
			continue
		}
		a.Traced = a.Traced && (h.from != (runRef{}) || h.recovered)
		by := m.teller(msg, h)
		switch {
		case h.from == (runRef{}):
			by = unknown
		case h.from.number == msg.origin.number && (!m.nodes || h.from == msg.origin):
			by = publisher
		case by < 0 || by == i:
			by = unknown
		}
		told[by] = append(told[by], i)
	}
	a.Tree = append(a.Tree, Telling{Peer: msg.origin.number, Name: m.sayer(msg), How: "published"})
	done := make([]bool, len(msg.hops))
	var walk func(list []int, depth int)
	walk = func(list []int, depth int) {
		slices.SortFunc(list, func(x, y int) int {
			return cmp.Or(msg.hops[x].at.Compare(msg.hops[y].at), cmp.Compare(msg.hops[x].to.number, msg.hops[y].to.number))
		})
		for _, i := range list {
			if !done[i] {
				done[i] = true
				a.Tree = append(a.Tree, m.telling(msg, &msg.hops[i], depth))
				walk(told[i], depth+1)
			}
		}
	}
	walk(told[publisher], 1)
	walk(told[unknown], 1)
	// Peers that told each other in a circle, which no honest spans say: they must not vanish.
	for i := range msg.hops {
		if msg.hops[i].delivery() {
			walk([]int{i}, 1)
		}
	}
}

// teller is the hop of the peer that told, or -1.
func (m *Model) teller(msg *message, h *hop) int {
	return slices.IndexFunc(msg.hops, func(t hop) bool { return t.to == h.from && t.delivery() })
}

func (m *Model) telling(msg *message, h *hop, depth int) Telling {
	t := Telling{
		Depth: depth, Peer: h.to.number, Name: m.name(h.to.number), From: h.from.number, AtMS: msg.since(h.at),
		How: h.how.String(), Hops: h.links, Why: m.whyThisWay(msg, h), Type: h.kind,
	}
	if p := m.known(h.to.number); p != nil {
		_, what := m.owed(msg, p)
		t.Extra = what == hasExtra
	}
	for _, c := range h.copies {
		t.More = append(t.More, Further{c.from.number, m.name(c.from.number), msg.since(c.at), c.kind})
	}
	return t
}
