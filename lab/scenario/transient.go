package scenario

import (
	"fmt"

	"go.yaml.in/yaml/v3"

	"hearsay/lab/fleet"
	"hearsay/lab/quantity"
	"hearsay/lab/watch"
)

// transientMissedKind is the kind of a transientClaim.
const transientMissedKind = "transient-missed"

// TransientAccount is how a run's transient messages fared. They are in no other count of messages or deliveries.
type TransientAccount struct {
	Published int `json:"published"`
	Delivered int `json:"delivered"`
	Missed    int `json:"missed"` // by peers that ran from then to the end, for any reason but a time to live
}

// countKinds adds up the transient messages, and the deliveries that a time to live has made void.
func (v *Verdict) countKinds(all []watch.Fate) {
	var sum TransientAccount
	for i := range all {
		f := &all[i]
		v.Outlived += f.Outlived
		if f.Transient {
			sum.Published++
			sum.Delivered += len(f.Heard)
			sum.Missed += f.Missed
		}
	}
	if sum.Published > 0 {
		v.Transient = &sum
	}
}

// Kinds says in sentences what became of transient messages and of those with a time to live. It is empty if there is nothing to say.
func (v *Verdict) Kinds() (sentences []string) {
	if t := v.Transient; t != nil {
		sentences = append(sentences, fmt.Sprintf("%s: %s made, %s missed. The counts of events leave them out.",
			quantity.Count(t.Published, "transient message"), quantity.Count(t.Delivered, "delivery"), quantity.Number(t.Missed)))
	}
	if v.Outlived > 0 {
		sentences = append(sentences, fmt.Sprintf("The time to live ended before %s. That is no loss.", quantity.Count(v.Outlived, "delivery")))
	}
	return sentences
}

// kind follows the destination of a send, unless that sends events which live for ever.
func (s *sendStep) kind() (text string) {
	if s.transient {
		text = ", transient"
	}
	if s.ttl > 0 {
		text += fmt.Sprintf(", to live %v", s.ttl)
	}
	return text
}

// transientClaim is about how many deliveries of transient messages were not made.
type transientClaim struct{ limits *countClaim }

func readTransientMissed(r *reader, n *yaml.Node, kind string) claim {
	return &transientClaim{readCount(r, n, kind).(*countClaim)}
}

func (c *transientClaim) want() string     { return c.limits.want() }
func (c *transientClaim) check(k *checker) { k.spoken() }

func (c *transientClaim) judge(res *Result) (string, bool) {
	t := res.Verdict.Transient
	switch {
	case t == nil || t.Delivered+t.Missed == 0:
		return "no transient message had a peer to go to: add transient: true to a send", false
	case res.Untold > 0:
		return fmt.Sprint(t.Missed) + butUntold(res), false
	}
	tooMany := c.limits.most != noLimit && t.Missed > c.limits.most
	return fmt.Sprintf("%d (of %d)", t.Missed, t.Delivered+t.Missed), t.Missed >= c.limits.least && !tooMany
}

// streamOf names the messages among which one has its order. A peer numbers its transient messages and its events apart.
func streamOf(told *fleet.Message) string {
	if told.Transient {
		return told.Origin + " transient"
	}
	return told.Origin
}

// endsValue reports whether a reader is told that a value's time to live has ended. That deletion has the value's ID.
// The caller holds mu.
func (c *record) endsValue(told *fleet.Message) bool {
	m := c.messages[told.ID]
	return m != nil && m.optional && m.kept && told.Text == ""
}
