package scenario

import (
	"fmt"

	"go.yaml.in/yaml/v3"

	"hearsay/internal/quantity"
	"hearsay/lab/internal/fleet"
	"hearsay/lab/internal/watch"
)

// transientMissedKind is the kind of a transientClaim.
const transientMissedKind = "transient-missed"

// TransientAccount is the result for a run's transient messages. All other counts of messages and deliveries exclude them.
type TransientAccount struct {
	Published int `json:"published"`
	Delivered int `json:"delivered"`
	// Deliveries missed by peers that ran from the send to the end. Messages whose time to live ended do not count.
	Missed int `json:"missed"`
}

// countKinds counts the transient messages, and the deliveries that were not due because a time to live ended.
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

// Kinds returns sentences that summarize the transient messages and the messages with a time to live. It is empty if there
// is nothing to report.
func (v *Verdict) Kinds() (sentences []string) {
	if t := v.Transient; t != nil {
		sentences = append(sentences, fmt.Sprintf("%s: %s made, %s missed. The event counts do not include transient messages.",
			quantity.Count(t.Published, "transient message"), quantity.Count(t.Delivered, "delivery"), quantity.Number(t.Missed)))
	}
	if v.Outlived > 0 {
		sentences = append(sentences, fmt.Sprintf("%s did not happen because the time to live expired first. This does not count as loss.", quantity.Count(v.Outlived, "delivery")))
	}
	return sentences
}

// kind returns a suffix for the step's description if its messages are transient or have a time to live.
func (s *sendStep) kind() (text string) {
	if s.transient {
		text = ", transient"
	}
	if s.ttl > 0 {
		text += fmt.Sprintf(", to live %v", s.ttl)
	}
	return text
}

// transientClaim limits the missed deliveries of transient messages.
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
		return "no transient message had an expected recipient: add transient: true to a send step", false
	case res.Untold > 0:
		return fmt.Sprint(t.Missed) + butUntold(res), false
	}
	tooMany := c.limits.most != noLimit && t.Missed > c.limits.most
	return fmt.Sprintf("%d (of %d)", t.Missed, t.Delivered+t.Missed), t.Missed >= c.limits.least && !tooMany
}

// streamOf returns the name of the ordered stream to which a message belongs. A peer numbers its transient messages and its
// events separately.
func streamOf(told *fleet.Message) string {
	if told.Transient {
		return told.Origin + " transient"
	}
	return told.Origin
}

// endsValue reports whether a message is the deletion that a reader gets when a value expires. That deletion has the value's
// ID. The caller holds mu.
func (c *record) endsValue(told *fleet.Message) bool {
	m := c.messages[told.ID]
	return m != nil && m.optional && m.kept && told.Text == ""
}
