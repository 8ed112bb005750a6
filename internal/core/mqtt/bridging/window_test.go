package bridging

import (
	"slices"
	"testing"
	"time"

	"hearsay/internal/core/mqtt/packet"
)

var (
	foreign = FarEnd{Retains: true, ReceiveMaximum: 10}
	hearsay = FarEnd{Hearsay: true, Retains: true, ReceiveMaximum: 10}
	epoch   = time.Unix(1e9, 0)
)

// talk is a conversation with a window whose messages are the numbers from 0.
type talk struct {
	Window[int]
	t   *testing.T
	now time.Time
	ids map[int]uint16
}

// newTalk has one message for each topic. An empty topic is an event's.
func newTalk(t *testing.T, far FarEnd, topics ...string) *talk {
	c := &talk{t: t, now: epoch, ids: map[int]uint16{}}
	for i, topic := range topics {
		c.Add(i, topic)
	}
	c.Connect(far)
	return c
}

func events(count int) []string { return make([]string, count) }

func (c *talk) wantSent(why string, want ...int) {
	c.t.Helper()
	var got []int
	for m, id := c.Next(c.now); m != nil; m, id = c.Next(c.now) {
		c.Sent(c.now)
		c.ids[*m] = id
		got = append(got, *m)
	}
	if !slices.Equal(got, want) {
		c.t.Fatalf("%s: it sends %v, want %v", why, got, want)
	}
}

func (c *talk) answer(reason packet.Reason, messages ...int) {
	for _, m := range messages {
		c.Answer(c.now, c.ids[m], reason)
	}
}

// wantPause expects a pause of some seconds, and waits for its end.
func (c *talk) wantPause(seconds time.Duration) {
	c.t.Helper()
	c.wantSent("in a pause")
	if got := c.Deadline(c.now).Sub(c.now); got != seconds*time.Second {
		c.t.Fatalf("it pauses for %v, want %v", got, seconds*time.Second)
	}
	c.now = c.Deadline(c.now)
	if !c.Deadline(c.now).IsZero() {
		c.t.Fatal("it has a deadline after the pause")
	}
}

func (c *talk) wantFates(want ...Fate) {
	c.t.Helper()
	var got []Fate
	for f, ok := c.Take(); ok; f, ok = c.Take() {
		got = append(got, f.Fate)
	}
	if !slices.Equal(got, want) {
		c.t.Fatalf("the fates are %v, want %v", got, want)
	}
}

// probe expects messages to be sent one at a time, and refuses each.
func (c *talk) probe(messages ...int) {
	c.t.Helper()
	for _, m := range messages {
		c.wantSent("a probe", m)
		c.answer(packet.Unspecified, m)
	}
}

func TestAMessageIsConvictedAfterFiveStrikes(t *testing.T) {
	c := newTalk(t, FarEnd{ReceiveMaximum: 2}, events(10)...)
	c.wantSent("the window is full", 0, 1)
	c.answer(packet.Unspecified, 0)
	c.answer(packet.Success, 1)
	if !c.StuckSince().Equal(epoch) || !c.NeedsAnswers() {
		t.Error("no trial has begun")
	}
	c.wantPause(1)
	c.probe(0)
	for i, seconds := range []time.Duration{2, 1, 2, 3, 4} {
		c.wantFates()
		c.wantPause(seconds)
		c.probe(0)
		c.wantSent("a later message", 2+i)
		c.answer(packet.Success, 2+i)
	}
	if attempts := c.flights[0].Attempts; attempts != 7 {
		t.Errorf("it was sent %d times", attempts)
	}
	c.wantFates(Convicted, Passed, Passed, Passed, Passed, Passed, Passed)
	c.wantPause(1)
	c.wantSent("the next oldest", 7)
	c.answer(packet.Success, 7)
	if !c.StuckSince().IsZero() || c.NeedsAnswers() {
		t.Error("the trial goes on")
	}
	c.wantSent("a slow start", 8)
}

func TestWhileNothingPassesPausesAndRoundsGrowAndNothingIsSetAside(t *testing.T) {
	c := newTalk(t, FarEnd{ReceiveMaximum: 1}, events(5)...)
	c.probe(0)
	c.wantPause(1)
	c.probe(0)
	c.wantPause(2)
	c.probe(0, 1)
	c.wantPause(4)
	c.probe(0, 1, 2, 3)
	for range 100 {
		c.wantPause(8)
		c.probe(0, 1, 2, 3, 4)
	}
	c.wantFates()
}

func TestWhichRefusalsNeedNoFurtherEvidence(t *testing.T) {
	permanent := []packet.Reason{0x87, 0x90, 0x95, 0x99, 0x9A, 0x9B}
	for reason := packet.Unspecified; reason <= 0xA2; reason++ {
		for _, far := range []FarEnd{foreign, hearsay} {
			c := newTalk(t, far, "")
			c.wantSent("the first attempt", 0)
			refused := c.Answer(c.now, c.ids[0], reason).Fate == Refused
			if refused != (far.Hearsay || slices.Contains(permanent, reason)) {
				t.Errorf("%#x from %+v: that it is permanent is %v", reason, far, refused)
			}
		}
	}
}

func TestWhichEndsOfAConnectionBeginATrial(t *testing.T) {
	for _, test := range []struct {
		end              Ending
		foreign, hearsay bool
	}{
		{Ending{}, false, false},
		{Ending{Closed: true}, true, false},
		{Ending{Unanswered: true}, true, false},
		{Ending{Closed: true, Reason: packet.QuotaExceeded}, true, false},
		{Ending{Closed: true, Reason: packet.Malformed}, true, true},
		{Ending{Closed: true, Reason: packet.ProtocolError}, true, true},
		{Ending{Closed: true, Reason: packet.TooLarge}, true, true},
		{Ending{Closed: true, Reason: packet.TakenOver}, false, false},
		{Ending{Closed: true, Reason: packet.ShuttingDown}, false, false},
	} {
		for far, want := range map[FarEnd]bool{foreign: test.foreign, hearsay: test.hearsay} {
			c := newTalk(t, far, events(2)...)
			c.wantSent("the first connection", 0, 1)
			suspect := c.Disconnect(c.now, test.end)
			if (suspect != nil) != want || want && *suspect != 0 || c.NeedsAnswers() != (want && !far.Hearsay) {
				t.Fatalf("%+v from %+v: the suspect is %v", test.end, far, suspect)
			}
			c.wantSent("without a connection")
			c.Connect(far)
			if want {
				c.wantPause(1)
			} else {
				c.wantSent("all again", 0, 1)
			}
		}
	}
}

func TestAFarEndIsShunnedOnlyForItsOwnTrouble(t *testing.T) {
	for reason, want := range map[packet.Reason]bool{
		packet.ShuttingDown: true, packet.Unspecified: true, serverBusy: true,
		packet.TakenOver: false, packet.KeepAliveTimeout: false, ConnectAgain: false, packet.TooLarge: false,
	} {
		if Shuns(reason) != want {
			t.Errorf("%#x: want %v", reason, want)
		}
	}
}

func TestAnOlderValueIsNotSentAfterANewerOneHasPassed(t *testing.T) {
	c := newTalk(t, foreign, "a", "a", "b", "a")
	c.wantSent("the first attempt", 0, 1, 2, 3)
	c.answer(packet.QuotaExceeded, 0, 2)
	c.answer(packet.Success, 3)
	c.wantFates(Superseded)
	c.answer(packet.QuotaExceeded, 1)
	c.wantPause(1)
	c.wantSent("only the other topic", 2)
	c.answer(packet.Success, 2)
	c.wantFates(Superseded, Passed, Passed)
}

func TestAValueAtQoS0SupersedesOnlyAtABrokerThatRetainsTheLastOne(t *testing.T) {
	for far, want := range map[FarEnd][]int{foreign: nil, hearsay: {0}, {ReceiveMaximum: 10}: {0}} {
		for _, fate := range []Fate{Passed, Skipped} {
			c := newTalk(t, far, "a")
			c.wantSent("the first change", 0)
			c.Add(1, "a")
			c.Next(c.now)
			c.Settle(fate)
			c.Disconnect(c.now, Ending{})
			c.Connect(far)
			if fate == Skipped {
				c.wantSent("after a change that was not sent", 0)
			} else {
				c.wantSent("after the line broke", want...)
			}
		}
	}
}

func TestAnAnswerThatNoMessageAwaitsIsIgnored(t *testing.T) {
	c := newTalk(t, foreign, events(2)...)
	c.wantSent("both", 0, 1)
	c.answer(packet.Success, 1)
	if c.Answer(c.now, c.ids[1], packet.Unspecified) != nil || c.Answer(c.now, 999, packet.Success) != nil {
		t.Error("a message is returned")
	}
	c.wantFates()
}

func TestATrialEndsWithItsLastMessage(t *testing.T) {
	c := newTalk(t, foreign, "")
	c.probe(0)
	c.wantPause(1)
	c.wantSent("the probe", 0)
	c.answer(packet.NotAuthorized, 0)
	c.wantFates(Refused)
	if !c.StuckSince().IsZero() {
		t.Error("an empty window is stuck")
	}
}

// overdueAfter pings every five seconds, and returns the time after which an answer is overdue, or 0.
func (c *talk) overdueAfter(pingTakes time.Duration, each func(seconds int)) time.Duration {
	for seconds := 0; seconds < 300; seconds += 5 {
		pingedAt := epoch.Add(time.Duration(seconds) * time.Second)
		c.now = pingedAt.Add(pingTakes)
		each(seconds)
		if c.Overdue(c.now, pingedAt) {
			return c.now.Sub(epoch)
		}
	}
	return 0
}

func TestADeadlineCountsFromWhenTheFarEndHasTheMessage(t *testing.T) {
	for _, test := range []struct {
		far             FarEnd
		pingTakes, want time.Duration
		answers         map[int]int // the message that is answered at a second
	}{
		{far: foreign, want: 20 * time.Second},
		{far: hearsay, want: 80 * time.Second},
		{far: foreign, pingTakes: 100 * time.Second, want: 220 * time.Second},
		{far: foreign, answers: map[int]int{15: 1}, want: 20 * time.Second},
		{far: foreign, answers: map[int]int{15: 0}, want: 35 * time.Second},
		{far: foreign, answers: map[int]int{15: 0, 30: 1}},
	} {
		c := newTalk(t, test.far, events(2)...)
		c.wantSent("both", 0, 1)
		got := c.overdueAfter(test.pingTakes, func(seconds int) {
			if m, due := test.answers[seconds]; due {
				c.answer(packet.Success, m)
			}
		})
		if got != test.want {
			t.Errorf("%+v: overdue after %v", test, got)
		}
	}
}

func TestLaterMessagesDoNotExtendTheDeadline(t *testing.T) {
	c := newTalk(t, foreign, "")
	c.wantSent("the first", 0)
	got := c.overdueAfter(0, func(int) {
		c.Add(c.Len(), "")
		c.wantSent("a later one", c.Len()-1)
		c.answer(packet.Success, c.Len()-1)
	})
	if got != 20*time.Second {
		t.Errorf("overdue after %v", got)
	}
}

func TestFalseEvidenceRaisesTheStrikesForAnHour(t *testing.T) {
	var tr trial
	for i, step := range []struct {
		after        time.Duration
		strikes      int
		wantsStrikes int
	}{{0, 0, 5}, {0, 2, 9}, {time.Minute, 1, 9}, {time.Hour, 0, 9}, {61 * time.Minute, 0, 5}, {2 * time.Hour, 1, 7}, {2 * time.Hour, 20, 25}} {
		now := epoch.Add(step.after)
		tr.noteFalseStrikes(now, step.strikes)
		if got := tr.strikesToConvict(now); got != step.wantsStrikes {
			t.Errorf("step %d: it wants %d strikes", i, got)
		}
	}
}

// Otherwise the strikes of separate outages would add up against a good message.
func TestAPassOfTheOldestMessageVoidsAllEvidence(t *testing.T) {
	c := newTalk(t, FarEnd{ReceiveMaximum: 1}, events(5)...)
	c.probe(0)
	for _, round := range [][]int{{0}, {0, 1}, {0, 1}} {
		c.Next(c.now)
		c.now = c.Deadline(c.now)
		c.probe(round...)
	}
	c.wantSent("a later message", 2)
	c.answer(packet.Success, 2)
	c.wantPause(1)
	c.wantSent("the oldest", 0)
	c.answer(packet.Success, 0)
	if strikes := c.flights[1].strikes; strikes != 0 {
		t.Errorf("the second message keeps %d strikes", strikes)
	}

	c.now = c.now.Add(30 * time.Second)
	c.probe(1)
	c.wantPause(1)
	c.probe(1)
	c.wantPause(2)
	c.probe(1)
	c.wantSent("a later message", 3)
	c.answer(packet.Success, 3)
	c.wantPause(1)
}

func TestMessagesBeyondTheWindowWaitAndPacketIDsStayInRange(t *testing.T) {
	c := newTalk(t, FarEnd{ReceiveMaximum: 65535}, events(MaxHeld)...)
	c.lastID = LastID - 10
	sent := 0
	for m, id := c.Next(c.now); m != nil; m, id = c.Next(c.now) {
		c.Sent(c.now)
		if want := (LastID-10+sent)%LastID + 1; int(id) != want {
			t.Fatalf("a packet has the ID %d", id)
		}
		if sent > 0 {
			c.Answer(c.now, id, packet.Success)
		}
		sent++
	}
	if sent != MaxWindow {
		t.Errorf("%d messages are sent before the first has its answer", sent)
	}
}

func TestAReasonIsExplainedWithTheFarEndsOwnWords(t *testing.T) {
	words := packet.Properties{{ID: packet.ReasonString, Text: "full\n"}}
	for got, want := range map[string]string{
		Explain(packet.Puback, packet.NotAuthorized, nil):  "the far end's ACL does not allow that",
		Explain(packet.Connack, packet.NotAuthorized, nil): meanings[packet.BadPassword],
		Explain(packet.Connack, serverBusy, nil):           "it is busy",
		Explain(packet.Puback, packet.Unacceptable, words): `its reason code is 0x83; it says "full\n"`,
	} {
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
