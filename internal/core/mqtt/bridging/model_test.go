package bridging

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"hearsay/internal/core/mqtt/packet"
)

var modelSeeds = flag.Int("model.seeds", 400, "how many seeds the model test runs")

const (
	roundTrip = 80 * time.Millisecond
	pingEvery = 10 * time.Second
)

// message is an event or a value of the model.
type message struct {
	number int
	topic  string   // empty for an event
	poison reaction // what the broker always does with it; the zero value is to take it
}

// reaction is what the broker does with one PUBLISH.
type reaction struct {
	reason packet.Reason // of the PUBACK, or of the DISCONNECT if there is no PUBACK
	omits  bool          // it sends no PUBACK
	closes bool          // it closes the connection afterwards
}

// ambiguous are the ways to fail a message that do not say whose fault it is.
var ambiguous = []reaction{
	{reason: packet.Unacceptable},
	{reason: packet.QuotaExceeded},
	{reason: packet.Unspecified, closes: true},
	{omits: true},
	{omits: true, closes: true},
	{reason: packet.QuotaExceeded, omits: true, closes: true},
	{reason: packet.NotAuthorized, omits: true, closes: true},
}

// fault affects all messages alike, for some time.
type fault struct {
	from, until time.Time
	allows      func(now time.Time) bool
	reaction    reaction
}

func outage(time.Time) bool { return false }

// tokenBucket allows one message for each interval, and a burst after a rest.
func tokenBucket(interval time.Duration, burst int) func(time.Time) bool {
	var emptyAt time.Time
	return func(now time.Time) bool {
		if full := now.Add(-time.Duration(burst) * interval); emptyAt.Before(full) {
			emptyAt = full
		}
		if now.Sub(emptyAt) < interval {
			return false
		}
		emptyAt = emptyAt.Add(interval)
		return true
	}
}

// quota allows some messages in each period of the clock.
func quota(period time.Duration, count int) func(time.Time) bool {
	used := map[time.Time]int{}
	return func(now time.Time) bool {
		used[now.Truncate(period)]++
		return used[now.Truncate(period)] <= count
	}
}

// model is a window, a shell that drives it as the bridge does, and a foreign broker. Each step is one round trip.
type model struct {
	t   *testing.T
	rng *rand.Rand
	now time.Time

	window   Window[message]
	far      FarEnd
	backlog  []message // the log's messages that the window has not yet taken
	fates    []Fate    // by number, of the messages that have left the window
	inFlight int
	nextPing time.Time

	faults     []fault
	breakEvery int   // the line breaks in one of so many steps; 0 is never
	arrived    []int // the numbers of the messages that the broker has taken
	retained   map[string]int
	published  int // how many PUBLISH packets the broker has seen
}

func newModel(t *testing.T, seed, receiveMaximum int) *model {
	m := &model{t: t, rng: rand.New(rand.NewPCG(uint64(seed), 75)), now: time.Unix(1e9, 0), retained: map[string]int{}}
	m.far = FarEnd{Retains: true, ReceiveMaximum: receiveMaximum}
	m.connect()
	return m
}

func pick[T any](rng *rand.Rand, choices ...T) T { return choices[rng.IntN(len(choices))] }

func (m *model) publish(topic string, poison reaction) message {
	msg := message{number: len(m.fates) + m.window.Len() + len(m.backlog), topic: topic, poison: poison}
	m.backlog = append(m.backlog, msg)
	return msg
}

func (m *model) connect() {
	m.window.Connect(m.far)
	m.inFlight = 0
	m.nextPing = m.now.Add(pingEvery)
}

func (m *model) reconnect(end Ending) {
	m.window.Disconnect(m.now, end)
	m.now = m.now.Add(time.Second + time.Duration(m.rng.IntN(4))*roundTrip)
	m.connect()
}

// react is the broker.
func (m *model) react(msg message) reaction {
	m.published++
	if msg.poison != (reaction{}) {
		return msg.poison
	}
	for _, f := range m.faults {
		if !m.now.Before(f.from) && m.now.Before(f.until) && !f.allows(m.now) {
			return f.reaction
		}
	}
	m.arrived = append(m.arrived, msg.number)
	if msg.topic != "" {
		m.retained[msg.topic] = msg.number
	}
	return reaction{}
}

// refill releases the messages that have a fate, and takes further ones from the log.
func (m *model) refill() {
	for f, ok := m.window.Take(); ok; f, ok = m.window.Take() {
		if f.Message.number != len(m.fates) {
			m.t.Fatalf("message %d leaves the window after %d others", f.Message.number, len(m.fates))
		}
		m.fates = append(m.fates, f.Fate)
	}
	for len(m.backlog) > 0 && m.window.Len() < MaxHeld {
		m.window.Add(m.backlog[0], m.backlog[0].topic)
		m.backlog = m.backlog[1:]
	}
}

func (m *model) step() {
	m.refill()
	var sent []message
	var ids []uint16
	for msg, id := m.window.Next(m.now); msg != nil; msg, id = m.window.Next(m.now) {
		m.window.Sent(m.now)
		sent = append(sent, *msg)
		ids = append(ids, id)
	}
	m.inFlight += len(sent)
	if m.inFlight > min(m.far.ReceiveMaximum, MaxWindow) {
		m.t.Fatalf("%d messages are in flight", m.inFlight)
	}
	if len(sent) == 0 {
		m.idle()
		return
	}
	m.now = m.now.Add(roundTrip)
	lineBreaks := m.breakEvery > 0 && m.rng.IntN(m.breakEvery) == 0
	for i, msg := range sent {
		r := m.react(msg)
		if !r.omits && !lineBreaks {
			m.window.Answer(m.now, ids[i], r.reason)
			m.inFlight--
		}
		if r.closes && !lineBreaks {
			m.closeAfter(r)
			return
		}
	}
	if lineBreaks {
		m.reconnect(Ending{})
	}
}

func (m *model) closeAfter(r reaction) {
	if r.omits {
		m.reconnect(Ending{Closed: true, Reason: r.reason})
		return
	}
	// The bridge reads the PUBACK first, and may send another message before it notices the end.
	if msg, _ := m.window.Next(m.now); msg != nil {
		m.window.Sent(m.now)
	}
	m.reconnect(Ending{Closed: true})
}

// idle waits for the end of a pause, or for the next ping.
func (m *model) idle() {
	deadline := m.window.Deadline(m.now)
	if !deadline.IsZero() && deadline.Before(m.nextPing) {
		m.now = deadline
		return
	}
	if m.now.Before(m.nextPing) {
		m.now = m.nextPing
	}
	pingedAt := m.now
	m.now = m.now.Add(roundTrip)
	m.nextPing = pingedAt.Add(pingEvery)
	if m.window.Overdue(m.now, pingedAt) {
		m.reconnect(Ending{Unanswered: true})
	}
}

func (m *model) runFor(d time.Duration) {
	for end := m.now.Add(d); m.now.Before(end); {
		m.step()
	}
}

// drain runs until the given number of messages have left the window. A conviction needs later messages, so with traffic it publishes
// a good event whenever no other is waiting.
func (m *model) drain(count int, limit time.Duration, traffic bool) {
	m.t.Helper()
	end := m.now.Add(limit)
	for len(m.fates) < count {
		if m.now.After(end) {
			m.t.Fatalf("after %v, message %d of %d still waits", limit, len(m.fates), count)
		}
		isGood := func(f Flight[message]) bool { return f.Fate == Pending && f.Message.poison == (reaction{}) }
		if traffic && len(m.backlog) == 0 && !slices.ContainsFunc(m.window.flights, isGood) {
			m.publish("", reaction{})
		}
		m.step()
		m.refill()
	}
}

// addRandomFaults has faults follow each other, with calm times between them.
func (m *model) addRandomFaults() {
	at := m.now
	for range m.rng.IntN(5) {
		f := fault{reaction: pick(m.rng, ambiguous...)}
		f.from = at.Add(time.Duration(m.rng.Int64N(int64(pick(m.rng, time.Second, time.Minute)))))
		f.until = f.from.Add(time.Duration(m.rng.Int64N(int64(pick(m.rng, 5*time.Second, time.Minute, 20*time.Minute)))))
		interval := time.Duration(1 + m.rng.Int64N(int64(pick(m.rng, 50*time.Millisecond, 3*time.Second, 50*time.Second))))
		f.allows = pick(m.rng, outage, tokenBucket(interval, pick(m.rng, 1, 10)), quota(interval, pick(m.rng, 1, 10)))
		m.faults = append(m.faults, f)
		at = f.until
	}
}

// check compares the fates with what the broker has.
func (m *model) check(messages []message) {
	m.t.Helper()
	arrived := map[int]bool{}
	for _, number := range m.arrived {
		arrived[number] = true
	}
	latest := map[string]int{}
	for _, msg := range messages {
		if msg.topic != "" && msg.poison == (reaction{}) {
			latest[msg.topic] = msg.number
		}
	}
	for _, msg := range messages {
		fate := m.fates[msg.number]
		good := msg.poison == reaction{}
		var right bool
		switch fate {
		case Passed:
			right = arrived[msg.number]
		case Superseded:
			right = msg.topic != "" && msg.number < latest[msg.topic]
		case Refused:
			right = msg.poison == reaction{reason: packet.NotAuthorized}
		case Convicted:
			right = !good
		}
		if !right {
			m.t.Fatalf("message %+v has the fate %d; it has arrived: %v", msg, fate, arrived[msg.number])
		}
	}
	for topic, number := range latest {
		if m.retained[topic] != number {
			m.t.Fatalf("the broker retains message %d on %s, and the last one is %d", m.retained[topic], topic, number)
		}
	}
}

// The broker refuses, throttles, omits answers, disconnects and recovers at random, and the line breaks. Every good event must arrive,
// only a message that always fails may be set aside, and each value must end as its last change.
func TestEveryMessageArrivesUnlessItAloneAlwaysFails(t *testing.T) {
	for seed := range *modelSeeds {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			m := newModel(t, seed, []int{1, 10, 100, 65535}[seed%4])
			m.breakEvery = pick(m.rng, 0, 20)
			m.addRandomFaults()
			poisonEvery := pick(m.rng, 1_000_000, 100, 5)
			var messages []message
			for range 1 + m.rng.IntN(4) {
				for range pick(m.rng, 1, 10, 150) {
					var poison reaction
					if m.rng.IntN(poisonEvery) == 0 {
						poison = pick(m.rng, pick(m.rng, ambiguous...), reaction{reason: packet.NotAuthorized})
					}
					messages = append(messages, m.publish(pick(m.rng, "", "", "", "a", "b"), poison))
				}
				m.runFor(pick(m.rng, 0, 3*time.Second, time.Minute))
			}
			m.drain(len(messages), 48*time.Hour, true)
			m.check(messages)
		})
	}
}

func (m *model) publishGood(count int) (messages []message) {
	for range count {
		messages = append(messages, m.publish("", reaction{}))
	}
	return messages
}

func TestNoSteadyRateLimitSetsAMessageAside(t *testing.T) {
	for _, r := range ambiguous {
		for interval := 100 * time.Millisecond; interval < maxRest; interval += interval / 7 {
			for _, allows := range []func(time.Time) bool{tokenBucket(interval, 1), quota(interval, 1)} {
				m := newModel(t, 0, 100)
				m.faults = []fault{{until: m.now.Add(100 * time.Hour), allows: allows, reaction: r}}
				messages := m.publishGood(40)
				m.drain(len(messages), 10*time.Hour, false)
				m.check(messages)
			}
		}
	}
}

func TestARateLimitIsUsedWellAndRefusesFewMessages(t *testing.T) {
	m := newModel(t, 0, 65535)
	m.faults = []fault{{until: m.now.Add(time.Hour), allows: tokenBucket(10*time.Millisecond, 100), reaction: reaction{reason: packet.QuotaExceeded}}}
	messages := m.publishGood(10_000)
	m.drain(len(messages), 150*time.Second, false)
	m.check(messages)
	if m.published > 25_000 {
		t.Errorf("10,000 messages were sent %d times", m.published)
	}
}

// No rule can tell bad luck from a bad message, so this is a bound and not zero. With a fixed number of strikes it would be hundreds.
func TestABrokerThatFailsHalfOfAllMessagesAtRandomGetsAlmostAll(t *testing.T) {
	convicted := 0
	for seed := range 20 {
		m := newModel(t, seed, 100)
		allows := func(time.Time) bool { return m.rng.IntN(2) == 0 }
		m.faults = []fault{{until: m.now.Add(100 * time.Hour), allows: allows, reaction: ambiguous[0]}}
		m.drain(len(m.publishGood(1000)), 100*time.Hour, false)
		for _, fate := range m.fates {
			if fate == Convicted {
				convicted++
			}
		}
	}
	t.Logf("%d of 20,000 messages are set aside", convicted)
	if convicted > 5 {
		t.Fail()
	}
}

func TestABadMessageIsFoundEvenIfAllOthersInFlightHavePassed(t *testing.T) {
	for _, r := range ambiguous {
		m := newModel(t, 0, 65535)
		messages := append([]message{m.publish("", r)}, m.publishGood(3*MaxHeld)...)
		limit := 45 * time.Second
		if r == (reaction{omits: true}) {
			limit = 8 * time.Minute // each attempt waits for its deadline
		}
		m.drain(len(messages), limit, false)
		m.check(messages)
	}
}

func TestManyBadMessagesInARowAreSetAsideTogether(t *testing.T) {
	m := newModel(t, 0, 100)
	var messages []message
	for range 200 {
		messages = append(messages, m.publish("", ambiguous[0]))
	}
	messages = append(messages, m.publishGood(10)...)
	m.drain(len(messages), 5*time.Minute, false)
	m.check(messages)
}

func TestAShortOutageKeepsTheOrder(t *testing.T) {
	for _, r := range ambiguous {
		m := newModel(t, 0, 100)
		m.faults = []fault{{until: m.now.Add(3 * time.Second), allows: outage, reaction: r}}
		m.drain(len(m.publishGood(500)), time.Minute, false)
		if len(m.arrived) != 500 || !slices.IsSorted(m.arrived) {
			t.Errorf("after %+v the broker has %v", r, m.arrived)
		}
	}
}
