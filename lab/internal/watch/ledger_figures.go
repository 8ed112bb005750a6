package watch

import (
	"slices"
	"time"

	"hearsay/internal/quantity"
)

const (
	// maxSamples is how many of the newest messages the latency and hop statistics cover. A large Config.Messages raises the
	// number.
	maxSamples = 1000
	// rateFor is the window over which the message rate is measured.
	rateFor = 5 * time.Second
)

// counts holds the numbers of publications and deliveries for one kind of message.
type counts struct{ published, delivered int }

// measures are the ledger's totals.
type measures struct {
	counts           // the events that were published and delivered
	transient counts // the transient messages that were published and delivered

	duplicated int // how many deliveries were duplicates
	outOfOrder int // how many deliveries followed a later message of the same origin
	unexpected int // how many other deliveries were incorrect
	neverRead  int // How many messages were lost because their publisher died before any other peer had them.

	samples []sample // One sample for each of the newest messages whose deliveries are complete.
	// slowest is the highest delivery latency, in milliseconds, among the messages that are no longer tracked as in
	// flight. It is negative until there is such a delivery.
	slowest float64
}

// sample holds the measurements of one message that has reached all peers.
type sample struct {
	took   float64 // the milliseconds until the last delivery; negative if that is unknown
	hops   int     // how many links the longest path had
	steady bool    // the message was published in a steady period
}

func (x *measures) add(s sample, most int) {
	if s.took < 0 {
		return
	}
	x.slowest = max(x.slowest, s.took)
	x.samples = append(x.samples, s)
	x.samples = x.samples[max(0, len(x.samples)-most):]
}

// settle stops tracking the messages that have reached all peers that should have them, once their trace spans have
// arrived or timed out. It calls flowed for each message that has reached every peer that no fault blocks.
func (led *ledger) settle(now time.Time, flowed func(msg *message, tookMS float64)) {
	led.messages.closeIf(func(msg *message) bool {
		settled := led.settled(msg, now, flowed)
		if settled && !msg.measured {
			led.measure(msg, now)
		}
		return settled
	})
}

// measure adds a message's latency and outcome to the statistics. It is called once per message, when no more
// deliveries are expected.
func (led *ledger) measure(msg *message, now time.Time) {
	msg.measured = true
	led.measures.add(led.sample(msg), max(maxSamples, led.env.cfg.Messages/4))
	if led.expected.neverRead(msg) && !msg.transient {
		led.measures.neverRead++
	}
	if led.expected.unreported(msg) {
		led.measures.unexpected++
		text := "did not publish " + quantity.Quote(msg.text, 40) + ", which others delivered"
		led.events.note(Event{At: now, Kind: kindUnexpected, Peer: msg.origin.number, Text: text})
	}
}

// spansFor is how long the lab waits for the spans of a message after all peers have it.
const spansFor = 3 * time.Second

// settled reports whether no further deliveries or spans are expected for a message.
func (led *ledger) settled(msg *message, now time.Time, flowed func(msg *message, tookMS float64)) bool {
	t := led.expected.tally(msg)
	if t[hasIt] > 0 && t[isDue] == 0 && msg.confirmed {
		flowed(msg, led.sample(msg).took)
	}
	if t.missing()+t.unserved() > 0 || !msg.confirmed {
		led.messages.keepChecking(msg, msg.confirmed && msg.mayExpire())
		return false
	}
	if led.expected.unreported(msg) && now.Sub(msg.changedAt) < lateAfter {
		return false // the publisher's report may still arrive
	}
	if now.Sub(msg.changedAt) >= spansFor {
		return true
	}
	if led.expected.neverRead(msg) {
		return false // a delivery report may still arrive from some peer
	}
	for i := range msg.hops {
		if msg.hops[i].reported && !msg.hops[i].traced {
			return false
		}
	}
	return msg.hasPublishSpan
}

func (led *ledger) sample(msg *message) sample {
	s := sample{took: -1, steady: led.steady.covers(msg)}
	for i := range msg.hops {
		if h := &msg.hops[i]; h.delivery() {
			s.took, s.hops = max(s.took, msg.since(h.at)), max(s.hops, h.links)
		}
	}
	return s
}

// addFigures fills in the figures of messages and their deliveries.
func (led *ledger) addFigures(f *Figures) {
	x := &led.measures
	f.Published = x.published
	f.Delivered = x.delivered
	f.Transient = x.transient.published
	f.Forgotten = uint64(led.messages.forgottenCount())
	f.Duplicated = x.duplicated
	f.OutOfOrder = x.outOfOrder
	f.Unexpected = x.unexpected
	f.NeverRead = x.neverRead
	f.LatencyMax = x.slowest
	samples := slices.Clone(x.samples)
	d := led.backlog()
	d.Made = f.Delivered
	f.Missing = d.Undelivered()
	for _, msg := range led.messages.openMessages() {
		t := led.expected.tally(msg)
		s := led.sample(msg)
		f.LatencyMax = max(f.LatencyMax, s.took)
		if t[hasIt] > 0 && t.missing() == 0 && s.took >= 0 {
			samples = append(samples, s)
		}
		if msg.transient {
			continue
		}
		f.Missing += t.missing()
		if led.expected.neverRead(msg) {
			f.NeverRead++
		}
		if t[isDue] > 0 && led.expected.overdue(msg) {
			d.Lost += t[isDue]
		}
		d.Expired += t.expired()
		d.Pending += t.pending()
	}
	f.Lost = d.Lost
	f.Expired = d.Expired
	f.Pending = d.Pending
	f.Reliable = d.Reliability()
	all := led.messages.all()
	for i := len(all) - 1; i >= 0 && led.env.now.Sub(all[i].firstSeenAt) < rateFor; i-- {
		f.Rate += 1 / rateFor.Seconds()
	}
	f.Rate = quantity.Round3(f.Rate)
	f.spread(samples)
}

// spread fills in the latency statistics from all samples, and the hop statistics from the samples of steady periods.
func (f *Figures) spread(samples []sample) {
	f.LDHMean, f.LatencyP50, f.LatencyP95 = -1, -1, -1
	f.LDHMax = -1
	if len(samples) == 0 {
		return
	}
	var took []float64
	hops, of := 0, 0
	for _, s := range samples {
		took = append(took, s.took)
		if s.steady {
			hops, of = hops+s.hops, of+1
			f.LDHMax = max(f.LDHMax, s.hops)
		}
	}
	slices.Sort(took)
	if of > 0 {
		f.LDHMean = quantity.Round3(float64(hops) / float64(of))
	}
	f.LatencyP50, f.LatencyP95 = quantity.Rank(took, 0.5), quantity.Rank(took, 0.95)
}
