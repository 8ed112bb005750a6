package scenario

import (
	"fmt"
	"time"

	"go.yaml.in/yaml/v3"

	"hearsay/internal/quantity"
)

var claimReaders = map[string]func(r *reader, n *yaml.Node, kind string) claim{
	"lost": readCount, "expired": readCount, "duplicated": readCount, "out-of-order": readCount, "unexpected": readCount,
	"reliability": readReliability, "latency": readLatency,
	"meshed": readWithin, "delivered": readWithin, "rmr": readRMR, "traced": readTraced,
	"copies": readCopies, "silent": readReaderClaim, "gaps": readReaderClaim, unreadKind: readUnread, valuesKind: readValues,
	transientMissedKind: readTransientMissed,
	skippedKind:         readWorkClaim, repeatedKind: readWorkClaim,
	inventedKind: readCount, refusedKind: readCount, messagesKind: readMessages,
	wrongKind: readCount, availabilityKind: readAvailability, perOperationKind: readPerOperation, stableKind: readStable,
	progressKind: readProgress, servicesKind: readServices,
}

// needs complains of an expectation that lacks what it must say.
func (r *reader) needs(n *yaml.Node, kind, name, example string, f fields) {
	if n.Kind != yaml.MappingNode {
		r.fail(n.Line, kind+" is not written as NAME: VALUE", "write %s: %s", kind, example)
		return
	}
	if !r.mapping(n, kind, f)[name] {
		r.fail(n.Line, fmt.Sprintf("%s has no %q", kind, name), "write %s: %s", kind, example)
	}
}

// withinClaim is about how long something takes after each step of a kind: until the mesh is whole, or until all that was
// said before is everywhere.
type withinClaim struct {
	kind   string // meshed or delivered
	within time.Duration
	after  string // empty until checked: the last step that shakes anything
}

func readWithin(r *reader, n *yaml.Node, kind string) claim {
	c := &withinClaim{kind: kind}
	r.needs(n, kind, "within", "{within: 5s, after: heal}", fields{"within": &c.within, "after": &c.after})
	return c
}

func (c *withinClaim) want() string            { return fmt.Sprintf("within %v after %s", c.within, c.after) }
func (c *withinClaim) patience() time.Duration { return c.within }

func (c *withinClaim) check(k *checker) {
	if c.after == "" {
		c.after = k.kinds[len(k.kinds)-1]
	}
	k.after(c.after)
	if c.kind == "meshed" {
		return
	}
	if k.spoken(); c.after == begin {
		k.fail("nothing is published before the peers begin", "say after which step: delivered: {within: 5s, after: heal}")
	}
}

// marks are those that it counts from.
func (c *withinClaim) marks(res *Result) (list []*Mark) {
	for i := range res.Marks {
		if res.Marks[i].Kind == c.after {
			list = append(list, &res.Marks[i])
		}
	}
	return list
}

func (c *withinClaim) judge(res *Result) (string, bool) {
	switch marks := c.marks(res); {
	case len(marks) == 0:
		return fmt.Sprintf("the run never came to a step %q", c.after), false
	case c.kind == "meshed":
		return c.judgeMeshed(res, marks)
	default:
		return c.judgeDelivered(res, marks)
	}
}

func (c *withinClaim) judgeMeshed(res *Result, marks []*Mark) (string, bool) {
	worst := time.Duration(0)
	for _, m := range marks {
		if m.Meshed < 0 {
			return fmt.Sprintf("not in %s after %q: %s", quantity.Time(res.Lasted-m.From()), m.Text, res.After.Figures.Why), false
		}
		worst = max(worst, m.Meshed)
	}
	if worst == 0 {
		return asSoonAsDone, true
	}
	return quantity.Time(worst), worst <= c.within
}

func (c *withinClaim) judgeDelivered(res *Result, marks []*Mark) (string, bool) {
	worst, owed := time.Duration(0), 0
	expired := 0 // of the messages before the last mark
	for _, m := range marks {
		at := res.Began.Add(m.From())
		expired = 0
		for i := range res.Messages {
			f := &res.Messages[i]
			if f.Said.After(at) {
				continue
			}
			expired += f.Expired
			if f.Owed == 0 {
				continue
			}
			owed += f.Owed
			if len(f.Lacking) > 0 {
				return fmt.Sprintf("%s never reached %s", res.messageName(f.Number), f.Lacking[0]), false
			}
			worst = max(worst, f.Last.Sub(at))
		}
	}
	if owed == 0 {
		return fmt.Sprintf("nothing to deliver: no message was sent before %q that a peer which still lives should have", c.after), false
	}
	return quantity.Time(worst) + butExpired(expired), worst <= c.within
}

// rmrClaim is about how many copies are received in vain.
type rmrClaim struct {
	most   float64
	always bool // not only while nothing is broken
}

func readRMR(r *reader, n *yaml.Node, kind string) claim {
	c, when := &rmrClaim{}, "steady"
	r.needs(n, kind, "at-most", "{at-most: 0.1, when: steady}", fields{"at-most": &c.most, "when": &when})
	if c.always = when == "always"; !c.always && when != "steady" {
		r.fail(n.Line, fmt.Sprintf("when is %q", when), "it is steady (nothing has been broken for two seconds) or always")
	}
	return c
}

func (c *rmrClaim) want() string {
	when := "steady"
	if c.always {
		when = "always"
	}
	return fmt.Sprintf("at most %g, %s", c.most, when)
}

func (c *rmrClaim) check(k *checker) { k.spoken() }

func (c *rmrClaim) judge(res *Result) (string, bool) {
	v := res.Verdict.Figures.RMR
	if all := res.Samples[len(res.Samples)-1]; c.always && all.Counters.Delivered > 0 {
		v = float64(all.Duplicates) / float64(all.Counters.Delivered)
	}
	if v < 0 {
		return "never measured: nothing was delivered in a time without faults; let peers publish for 5s or more before the first", false
	}
	return fmt.Sprintf("%.3f", v), v <= c.most
}

// tracedClaim is about the share of messages whose trace is one tree over all who have it.
type tracedClaim struct{ least quantity.Share }

func readTraced(r *reader, n *yaml.Node, kind string) claim {
	c := &tracedClaim{}
	r.needs(n, kind, "at-least", "{at-least: 100%}", fields{"at-least": &c.least})
	return c
}

func (c *tracedClaim) want() string     { return "at least " + c.least.String() }
func (c *tracedClaim) check(k *checker) { k.spoken() }

func (c *tracedClaim) judge(res *Result) (string, bool) {
	whole, of, first := traced(res.Messages, res.messageName)
	if of == 0 {
		return "no message was expected at any peer", false
	}
	share := float64(whole) / float64(of)
	got := fmt.Sprintf("%.4g%% (%d of %d)", 100*share, whole, of)
	if first != "" {
		got += ": " + first
	}
	return got, share >= float64(c.least)
}
