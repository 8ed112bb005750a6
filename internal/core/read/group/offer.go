package group

import (
	"encoding/json"
	"slices"
	"strings"
	"time"

	"hearsay/internal/core/deadline"
	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/wire"
)

const (
	// maxAnswers limits the inquiries that a peer answers at a time. It ignores further ones, and
	// their members report their loss.
	maxAnswers = 64
	// maxOffered limits the jobs in an offer. Logs evict their oldest messages first, so the first
	// few show whether the asking peer lacks any.
	maxOffered = 16
	// One step of a search reads up to searchJobs jobs, and examines up to searchScan messages. That
	// takes well under a millisecond. The event loop then has searchPause for other work.
	searchJobs  = 256
	searchScan  = 4000
	searchPause = time.Millisecond
)

// answer is this peer's state for another peer's inquiry.
type answer struct {
	topic   string
	inquiry inquiry
	until   time.Time // when the inquiry ends unless it is renewed
	records *group    // a group without members, of which only the board is used

	searches []search  // the parts of the current search that remain
	found    []job     // the first waiting job of each publisher
	expires  time.Time // when the first of found expires; zero if none will
	checkAt  time.Time // when found is next checked; zero until the first search has ended

	announced []byte // the data of the offer's token
	serial    uint64 // the serial number of that token in presence
}

// search looks for the first waiting jobs in the shards that have the same position.
type search struct {
	position string
	shards   uint16 // one bit for each of those shards
	cursor   *journal.Reader
}

// tendAnswers keeps an offer up to date for each open inquiry that names this peer.
func (p *Peer) tendAnswers(now time.Time) {
	table := p.cfg.Log.ValueTable()
	for _, v := range table.Since(p.revision) {
		if strings.HasPrefix(v.Topic, Prefix) && strings.Contains(v.Topic, inquiryPart) && v.Origin.ID() != p.cfg.Self.ID() {
			p.takeInquiry(now, v.Topic)
		}
	}
	p.revision = table.Revision()
	open := p.answers[:0]
	for _, a := range p.answers {
		if p.passed(now, a.until) {
			p.cfg.Presence.Release(a.serial)
			p.wrote = true
			continue
		}
		a.tend(now, p)
		open = append(open, a)
	}
	clear(p.answers[len(open):])
	p.answers = open
}

// takeInquiry starts, renews or ends the answer to the inquiry at topic.
func (p *Peer) takeInquiry(now time.Time, topic string) {
	q, published := readInquiry(p.cfg.Log, topic)
	until := published.Add(inquiryLasts)
	isOpen := slices.Contains(q.Peers, p.cfg.Name) && now.Before(until)
	for _, a := range p.answers {
		switch {
		case a.topic != topic:
		case isOpen && a.inquiry.ID == q.ID:
			a.until = until
			return
		default:
			a.until = now
		}
	}
	if isOpen && len(p.answers) < maxAnswers {
		records := &group{peer: p, name: q.Group, key: Key(q.Group)}
		p.answers = append(p.answers, &answer{topic: topic, inquiry: q, until: until, records: records})
	}
}

func (a *answer) tend(now time.Time, p *Peer) {
	if len(a.searches) == 0 {
		if !p.passed(now, a.checkAt) {
			return
		}
		a.records.readBoard()
		if a.records.boardChanged || a.checkAt.IsZero() || !a.stillHasJobs(now, p.cfg.Log) {
			a.records.boardChanged = false
			a.beginSearch()
		}
	}
	for len(a.searches) > 0 {
		if done := a.step(now, p.cfg.Log, &a.searches[0]); !done {
			if a.announced == nil {
				a.announce(p, offer{Inquiry: a.inquiry.ID, Searching: true})
			}
			p.wakeAt(now.Add(searchPause))
			return
		}
		a.searches = a.searches[1:]
	}
	a.announce(p, offer{Inquiry: a.inquiry.ID, Jobs: a.found})
	a.checkAt = now.Add(reviewEvery)
	p.wakeAt(a.checkAt)
}

func (a *answer) stillHasJobs(now time.Time, log *journal.Log) bool {
	expired := !a.expires.IsZero() && !now.Before(a.expires)
	return !expired && !slices.ContainsFunc(a.found, func(j job) bool { return !j.isIn(log) })
}

// beginSearch plans one search for each position that the group's shards have.
func (a *answer) beginSearch() {
	a.found = nil
	a.expires = time.Time{}
	b := a.records.board
	starts := b.starts()
	if len(starts) != 1 {
		return // The group's position is not known.
	}
	start := &starts[0].record
	for shard := range start.Shards {
		_, position := b.resume(start, shard, b.reading(start, shard, a.inquiry.Filters, byWallClock))
		text := position.String()
		i := slices.IndexFunc(a.searches, func(s search) bool { return journal.SamePlace(s.position, text) })
		if i < 0 {
			i = len(a.searches)
			a.searches = append(a.searches, search{position: text})
		}
		a.searches[i].shards |= 1 << shard
	}
}

// step reads a part of the log, and reports whether s has found a job or reached the end.
func (a *answer) step(now time.Time, log *journal.Log, s *search) (done bool) {
	if s.cursor == nil {
		position, _ := journal.ParsePosition(s.position) // beginSearch has made it
		s.cursor = new(log.Peek(&position))
		if filters := validFilters(a.inquiry.Filters); len(filters) > 0 {
			s.cursor.Refilter(filters, nil)
		}
	}
	shards := a.records.board.starts()[0].Shards
	list, more := log.Skim(s.cursor, searchJobs, searchScan)
	for i := range list {
		m := &list[i]
		// A kept value is no reason to wait, because each peer has the last one in its table.
		if m.Kept || hasExpired(m, now) || s.shards&(1<<ShardOf(m, shards)) == 0 {
			continue
		}
		a.add(now, m)
		done = true
	}
	return done || !more && !s.cursor.HasPage()
}

func validFilters(texts []string) (filters []wire.Filter) {
	for _, text := range texts {
		if f, err := wire.ParseFilter(text); err == nil {
			filters = append(filters, f)
		}
	}
	return filters
}

// add notes a waiting job, unless an earlier one of its publisher was found.
func (a *answer) add(now time.Time, m *journal.Message) {
	found := job{Publisher: journal.Publisher(m.Origin), Seq: m.Seq}
	i := slices.IndexFunc(a.found, func(j job) bool { return j.Publisher == found.Publisher })
	switch {
	case i >= 0 && found.Seq < a.found[i].Seq:
		a.found[i] = found
	case i < 0 && len(a.found) < maxOffered:
		a.found = append(a.found, found)
	default:
		return
	}
	if m.TTL > 0 {
		a.expires = deadline.Earlier(a.expires, now.Add(m.TimeLeft(now)))
	}
}

// announce publishes o as a presence token, if it differs from the last offer.
func (a *answer) announce(p *Peer, o offer) {
	data, _ := json.Marshal(o) // strings and numbers cannot fail
	if slices.Equal(data, a.announced) {
		return
	}
	p.cfg.Presence.Release(a.serial)
	a.serial, _ = p.cfg.Presence.Hold(a.topic, data) // Presence counts a refusal, and the asking peer goes on.
	a.announced = data
	p.wrote = true
}
