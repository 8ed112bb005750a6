package readers_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/log/journaltest"
	"hearsay/internal/core/log/lack"
	"hearsay/internal/core/read/readers"
	"hearsay/internal/core/wire"
)

var began = time.Unix(1e9, 0)

// peer is a log that gets the messages of another peer, and its own.
type peer struct {
	*journaltest.Peer
	other, self *journaltest.Publisher
	version     uint64
}

func newPeer() *peer {
	p := &peer{Peer: journaltest.Start(journaltest.Config{}, began), other: journaltest.NewPublisher(0), self: journaltest.NewPublisher(1)}
	p.self.Own = true
	p.Wait(time.Minute)
	return p
}

// publish adds a message of the other peer, and returns its text.
func (p *peer) publish(m journaltest.Message) string { return p.publishAs(p.other, m) }

func (p *peer) publishAs(from *journaltest.Publisher, m journaltest.Message) string {
	m.Published = p.Now()
	seq := from.Publish(m)
	p.Receive(from, seq)
	return from.Message(seq).Text
}

func (p *peer) event(topic string) string {
	return p.publish(journaltest.Message{Head: wire.Head{Topic: topic}})
}

func (p *peer) value(topic string) string {
	p.version++
	return p.publish(journaltest.Message{Head: wire.Head{Topic: topic, Version: p.version}})
}

// transient adds a message to the lane, after so many that are lost.
func (p *peer) transient(lost uint64, head wire.Head) {
	if p.Lane() == nil {
		p.Attach(new(journal.New(began, 1<<20, time.Minute)))
		p.Lane().Meet(&journal.Origin{ID: journaltest.NewPublisher(2).ID})
		p.Advance(p.Now())
	}
	o := p.Lane().OriginOf(journal.Publisher(journaltest.NewPublisher(2).ID))
	m := wire.Msg{Hops: 1, Seq: o.Upto + 1 + lost, Body: append(wire.AppendHead(nil, &head), "transient"...)}
	wire.NewSealer(o.ID).Seal(m.Body, m.Seq)
	now := p.Instant(p.Now())
	p.Lane().Append(o, journal.Entry{Published: now, Before: now}, &m, now)
}

func (p *peer) open(o readers.Options) *readers.Reader {
	return readers.Open(p.Log, p.Now(), p.self.ID, o)
}

func (p *peer) resume(position string, o readers.Options) *readers.Reader {
	from, err := journal.ParsePosition(position)
	if err != nil {
		panic(err)
	}
	o.From = &from
	return p.open(o)
}

// next ends the batch, and returns the next one.
func (p *peer) next(r *readers.Reader) []journal.Message {
	r.Release()
	r.Fill(p.Log)
	r.Take()
	return r.Rest()
}

// drain gives the program all that the reader can get now.
func (p *peer) drain(r *readers.Reader) (texts []string) {
	for batch := p.next(r); len(batch) > 0; batch = p.next(r) {
		texts = append(texts, textsOf(batch)...)
		r.Give(len(batch))
	}
	return texts
}

func textsOf(list []journal.Message) (texts []string) {
	for i := range list {
		texts = append(texts, string(list[i].Text))
	}
	return texts
}

func filters(texts ...string) (list []wire.Filter) {
	for _, text := range texts {
		f, _ := wire.ParseFilter(text)
		list = append(list, f)
	}
	return list
}

// program reads in small steps. Its position must always lead to exactly the events that it is not done with.
type program struct {
	*peer
	reader      *readers.Reader
	feed        bool
	due         []string          // the events that it has yet to be given
	unconfirmed []journal.Message // of a feed
	inLog       int               // events and others that the reader has yet to look at
	located     bool
}

func (p *program) arrive(t *rapid.T) {
	switch topic := rapid.SampledFrom([]string{"mine", "mine", "other", "transient"}).Draw(t, "topic"); topic {
	case "transient":
		p.transient(0, wire.Head{Topic: "mine"})
		return
	case "mine":
		p.due = append(p.due, p.event(topic))
	default:
		p.event(topic)
	}
	p.inLog++
}

func (p *program) fill(t *rapid.T) {
	before := p.reader.Queued()
	first, lost := p.reader.Fill(p.Log)
	if first != (before == 0 && p.reader.Queued() > 0) || lost != (readers.Losses{}) || !p.reader.AtEnd() {
		t.Fatalf("from %d to %d queued messages it says %t, %+v", before, p.reader.Queued(), first, lost)
	}
	p.inLog = 0
}

func (p *program) give(t *rapid.T) {
	r := p.reader
	if len(r.Rest()) == 0 {
		r.Release()
		r.Take()
	}
	given := r.Rest()[:rapid.IntRange(0, len(r.Rest())).Draw(t, "given")]
	for _, m := range given {
		if p.feed {
			p.unconfirmed = append(p.unconfirmed, m)
		}
		if m.Transient {
			continue
		}
		if len(p.due) == 0 || string(m.Text) != p.due[0] {
			t.Fatalf("it gets %s, and %v are due", m.Text, p.due)
		}
		p.due = p.due[1:]
	}
	r.Give(len(given))
}

func (p *program) confirm(*rapid.T) {
	if len(p.unconfirmed) > 0 {
		p.reader.Confirm(&p.unconfirmed[0])
		p.unconfirmed = p.unconfirmed[1:]
	}
}

func (p *program) locate(t *rapid.T) {
	if p.reader.Located() != p.located || !p.located && p.reader.Position(p.Now()) != "" {
		t.Fatalf("it has a position: %t", p.reader.Located())
	}
	if !p.located {
		p.located = true
		p.reader.Locate(p.Log)
	}
}

func events(list []journal.Message) []string {
	return textsOf(slices.DeleteFunc(slices.Clone(list), func(m journal.Message) bool { return m.Transient }))
}

func (p *program) checkPosition(t *rapid.T) {
	r := p.reader
	inHand := len(r.Rest())
	unread := p.inLog + r.Queued()
	if p.feed {
		inHand = len(events(r.Rest())) + len(events(p.unconfirmed))
		unread += inHand
	}
	done := r.Settle()
	if done != (r.Queued()+inHand == 0) || r.Unread(p.Log) != uint64(unread) {
		t.Fatalf("with %d queued and %d in hand it is done: %t, and has %d unread, want %d", r.Queued(), inHand, done, r.Unread(p.Log), unread)
	}
	if !p.located {
		return
	}
	position := r.Position(p.Now())
	want := append(events(p.unconfirmed), p.due...)
	if got := p.drain(p.resume(position, readers.Options{Filters: filters("mine"), NoTransient: true})); !slices.Equal(got, want) {
		t.Fatalf("its position leads to %v, want %v", got, want)
	}
	if all := p.drain(p.resume(position, readers.Options{NoTransient: true})); done && len(all) != p.inLog {
		t.Fatalf("its position lies before %v, and it has passed all but %d", all, p.inLog)
	}
}

func TestAPositionLeadsToExactlyWhatTheProgramIsNotDoneWith(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		p := &program{peer: newPeer(), feed: rapid.Bool().Draw(t, "feed")}
		p.located = p.feed || rapid.Bool().Draw(t, "resumable")
		p.reader = p.open(readers.Options{Filters: filters("mine"), Feed: p.feed, Resumable: p.located})
		t.Repeat(map[string]func(*rapid.T){
			"arrive": p.arrive, "more": p.arrive, "fill": p.fill, "give": p.give, "confirm": p.confirm, "locate": p.locate, "check": p.checkPosition,
		})
		p.checkPosition(t)
	})
}

func TestAPositionThatIsLocatedLatePassesWhatTheReaderHasSkipped(t *testing.T) {
	p := newPeer()
	r := p.open(readers.Options{Filters: filters("mine")})
	p.event("mine")
	p.event("other")
	r.Fill(p.Log)
	r.Locate(p.Log)
	r.Take()
	r.Give(1)
	r.Settle()
	if got := p.drain(p.resume(r.Position(p.Now()), readers.Options{})); len(got) > 0 {
		t.Errorf("its position lies before %v", got)
	}
}

func TestOptionsSayWhatAReaderGets(t *testing.T) {
	minute := func(n time.Duration) time.Time { return began.Add(n * time.Minute) }
	for name, c := range map[string]struct {
		options readers.Options
		want    string
		endsIn  time.Duration
		ended   bool
	}{
		"what is new":      {want: "new transient"},
		"no transient":     {options: readers.Options{NoTransient: true}, want: "new"},
		"own":              {options: readers.Options{Own: true}, want: "new own transient"},
		"raw":              {options: readers.Options{Raw: true}, want: "new hidden transient"},
		"a filter":         {options: readers.Options{Filters: filters("hidden")}, want: "hidden"},
		"a feed":           {options: readers.Options{Feed: true, Filters: filters("new")}, want: "new"},
		"an empty feed":    {options: readers.Options{Feed: true}},
		"history":          {options: readers.Options{History: true}, want: "old value deleted new transient"},
		"since":            {options: readers.Options{Since: minute(2)}, want: "value deleted new transient"},
		"until":            {options: readers.Options{History: true, Until: minute(1)}, want: "old", endsIn: -2 * time.Minute, ended: true},
		"until later":      {options: readers.Options{Until: minute(9)}, want: "new transient", endsIn: 6 * time.Minute},
		"to the end":       {options: readers.Options{History: true, ToEnd: true}, want: "old value deleted", ended: true},
		"current":          {options: readers.Options{Current: true}, want: "value new transient"},
		"deletions":        {options: readers.Options{Current: true, Deletions: true}, want: "value deleted new transient"},
		"only deletions":   {options: readers.Options{Deletions: true, CatchUp: true}, want: "new"},
		"current, at last": {options: readers.Options{Current: true, Deletions: true, CatchUp: true}, want: "new value deleted"},
	} {
		p := newPeer()
		p.event("old")
		p.Wait(time.Minute)
		p.value("value")
		deletion := p.other.Publish(journaltest.Message{Published: p.Now(), Head: wire.Head{Topic: "deleted", Version: 1}})
		p.other.Message(deletion).Text = ""
		p.Receive(p.other, deletion)

		r := readers.Open(p.Log, minute(3), p.self.ID, c.options)
		if !c.options.CatchUp { // its first read joins the lane
			r.Fill(p.Log)
		}
		p.Wait(time.Second)
		p.event("new")
		p.publishAs(p.self, journaltest.Message{Head: wire.Head{Topic: "own"}})
		p.publish(journaltest.Message{Head: wire.Head{Topic: "hidden", Hidden: true}})
		p.transient(0, wire.Head{Topic: "transient"})
		var topics []string
		for _, m := range p.next(r) {
			topics = append(topics, m.Topic)
		}
		if got := strings.Join(topics, " "); got != c.want || r.EndsIn() != c.endsIn || r.Ended(p.Log) != c.ended || r.Incomplete() != lack.Cause("") {
			t.Errorf("%s: it gets %q, ends in %v, and has ended: %t", name, got, r.EndsIn(), r.Ended(p.Log))
		}
	}
}

func TestAResumedReaderNeverGetsWhatItsEarlierRunHasPublished(t *testing.T) {
	for _, own := range []bool{false, true} {
		p := newPeer()
		first := p.open(readers.Options{Resumable: true, Own: true})
		second := p.resume(first.Position(p.Now()), readers.Options{Own: own, Resumable: true})
		p.self.Own = false // as at another peer
		p.publishAs(p.self, journaltest.Message{})
		if got := p.drain(p.resume(second.Position(p.Now()), readers.Options{})); (len(got) == 1) != own {
			t.Errorf("with own messages: %t, it gets %v", own, got)
		}
	}
}

func TestAFeedChangesItsFilters(t *testing.T) {
	p := newPeer()
	r := p.open(readers.Options{Feed: true, Filters: filters("a")})
	r.Refilter(filters("b"), filters("a"))
	p.event("a")
	want := []string{p.event("b")}
	if got := p.drain(r); !slices.Equal(got, want) || !r.Settle() {
		t.Errorf("it gets %v, want %v; without a position it has nothing to confirm", got, want)
	}
}

func TestTheQueueIsBoundedAndTheRestStaysInTheLog(t *testing.T) {
	for size, want := range map[int]int{0: readers.ReadAhead, 1 << 13: 128} {
		p := newPeer()
		r := p.open(readers.Options{})
		for range 2*want + 10 {
			p.publish(journaltest.Message{Text: strings.Repeat(".", size)})
		}
		for _, queued := range []int{want, want, 10, 0} {
			r.Fill(p.Log)
			r.Fill(p.Log)
			got := r.Queued()
			r.Release()
			if wasFull := r.Take(); got != queued || wasFull != (queued == want) || len(r.Rest()) != queued {
				t.Errorf("%d messages of %d bytes are queued, want %d; full: %t", got, size, queued, wasFull)
			}
			r.Give(queued)
		}
	}
}

func TestEachLossIsReportedOnce(t *testing.T) {
	p := newPeer()
	r := p.open(readers.Options{Gap: true})
	if _, lost := r.Fill(p.Log); lost != (readers.Losses{Gaps: 1}) || r.Cause() != journal.GapDamaged {
		t.Errorf("a damaged position loses %+v, for the cause %s", lost, r.Cause())
	}
	p.transient(0, wire.Head{Topic: "a"})
	for round := uint64(1); round <= 2; round++ {
		p.publish(journaltest.Message{Expired: true})
		p.transient(2, wire.Head{Topic: "a"})
		_, lost := r.Fill(p.Log)
		if lost != (readers.Losses{Missed: 1, Transient: 2}) || r.Losses() != (readers.Losses{Missed: round, Gaps: 1, Transient: 2 * round}) {
			t.Errorf("round %d loses %+v, of %+v in all", round, lost, r.Losses())
		}
	}
}

func TestAnExpiredMessageLeavesItsLossesToTheNextOfItsKind(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		p := newPeer()
		r := p.open(readers.Options{})
		var all []journal.Message
		r.Amend(func(_ *journal.Reader, queue []journal.Message, _ int) []journal.Message {
			return append(queue, all...)
		})
		for i := range rapid.IntRange(1, 8).Draw(t, "messages") {
			m := journal.Message{Seq: uint64(i), Published: began, Transient: rapid.Bool().Draw(t, "transient")}
			m.TTL = rapid.SampledFrom([]time.Duration{0, time.Minute, time.Minute + 1}).Draw(t, "ttl")
			if m.Transient {
				m.TransientMissed = rapid.Uint64Range(0, 2).Draw(t, "missed")
			} else {
				m.Missed = rapid.Uint64Range(0, 2).Draw(t, "missed")
				m.Gap = rapid.Bool().Draw(t, "gap")
			}
			all = append(all, m)
		}
		describe := func(m, losses journal.Message) string {
			return fmt.Sprint(m.Seq, losses.Missed, losses.TransientMissed, losses.Gap)
		}
		var got, want []string
		untold := map[bool]journal.Message{}
		for _, m := range all {
			u := untold[m.Transient]
			untold[m.Transient] = journal.Message{Missed: u.Missed + m.Missed, TransientMissed: u.TransientMissed + m.TransientMissed, Gap: u.Gap || m.Gap}
			if m.TTL != time.Minute {
				want = append(want, describe(m, untold[m.Transient]))
				delete(untold, m.Transient)
			}
		}
		for p.next(r); len(r.Rest()) > 0; {
			run := r.Unexpired(p.Now())
			for _, m := range run {
				got = append(got, describe(m, m))
			}
			r.Give(len(run))
		}
		if !slices.Equal(got, want) {
			t.Fatalf("it gets %q, want %q", got, want)
		}
	})
}

func TestABatchIsCheckedOnlyOnceAMessageHasHadATimeToLive(t *testing.T) {
	p := newPeer()
	r := p.open(readers.Options{})
	for _, ttl := range []time.Duration{0, time.Minute} {
		p.publish(journaltest.Message{Head: wire.Head{Topic: "a", TTL: ttl}})
		p.event("a")
		if r.Give(len(p.next(r))); r.Perishes() != (ttl > 0) {
			t.Errorf("with a time to live of %v it perishes: %t", ttl, r.Perishes())
		}
	}
}

func TestAnAmenderSeesEachQueuedMessageAsNewOnce(t *testing.T) {
	p := newPeer()
	r := p.open(readers.Options{})
	want := []string{p.event("a")}
	r.Fill(p.Log)
	var seen []string
	r.Amend(func(_ *journal.Reader, queue []journal.Message, first int) []journal.Message {
		seen = append(seen, textsOf(queue[first:])...)
		return queue
	})
	want = append(want, p.event("a"))
	if r.Fill(p.Log); !slices.Equal(seen, want) {
		t.Errorf("it sees %v, want %v", seen, want)
	}
}

func TestTheOpeningEndsWithTheLastOfTheFirstValues(t *testing.T) {
	for _, catchUp := range []bool{false, true} {
		p := newPeer()
		const values = readers.ReadAhead + 1
		for i := range values {
			p.value(fmt.Sprint(i))
		}
		r := p.open(readers.Options{Current: true, CatchUp: catchUp})
		p.event("a")
		opening := values // how many messages it has
		if catchUp {
			opening++
		}
		r.Fill(p.Log)
		for given := 0; given <= values; given++ {
			if r.Opening(false) != (given < opening) {
				t.Fatalf("with catch-up: %t, after %d messages it is opening: %t", catchUp, given, given >= opening)
			}
			if len(r.Rest()) == 0 {
				p.next(r)
			}
			r.Give(1)
		}
		if r.Opening(false) || !r.Opening(true) {
			t.Error("it is still opening, or a reader that has ended seems to have all values")
		}
		p.event("a")
		if r.Fill(p.Log); r.Opening(false) {
			t.Error("a later message opens it again")
		}
	}
}

func TestAQueueThatBeginsWithAnEventIsNoOpening(t *testing.T) {
	for current, want := range map[bool]bool{false: false, true: true} {
		p := newPeer()
		p.value("a")
		r := p.open(readers.Options{Current: current})
		p.event("b")
		if r.Fill(p.Log); r.Opening(false) != want || r.Opening(true) != want {
			t.Errorf("with current values: %t, it is opening: %t", current, !want)
		}
	}
}
