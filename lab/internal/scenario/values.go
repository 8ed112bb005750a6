package scenario

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"go.yaml.in/yaml/v3"

	"hearsay/internal/core/wire"
	"hearsay/internal/quantity"
	"hearsay/lab/internal/fleet"
)

const (
	// valuesKind is the kind of a valuesClaim.
	valuesKind = "values"
	// maxListedValues bounds the values in run.json, and maxValueText the text of each.
	maxListedValues = 1000
	maxValueText    = 512
)

// ValuesAccount summarizes the kept values (like MQTT's retained messages) that the running peers had at the end of a
// run.
type ValuesAccount struct {
	Peers    int     `json:"peers"`              // the number of peers that were queried
	Count    int     `json:"count"`              // the number of values at the first peer
	List     []Value `json:"list,omitempty"`     // the first peer's values, sorted by topic and truncated
	Disagree string  `json:"disagree,omitempty"` // describes the first difference, or a peer that did not respond

	table table // the first peer's table
}

// Value is a kept value.
type Value struct {
	Topic string `json:"topic"`
	Text  string `json:"text"`
	ID    string `json:"id"` // the ID of the message that set the value
	Name  string `json:"name"`
}

// table is one peer's values, by topic.
type table map[string]fleet.Message

// valuesLine is the line of the first expectation about values, or 0.
func (s *Scenario) valuesLine() int {
	if i := slices.IndexFunc(s.Expect, func(e Expectation) bool { return e.Kind == valuesKind }); i >= 0 {
		return s.Expect[i].Line
	}
	return 0
}

// askValues fetches the kept values of all running peers that can be dialled, and compares them. It returns nil if the
// scenario has no expectation about values.
func (r *run) askValues(ctx context.Context) *ValuesAccount {
	if r.sc.valuesLine() == 0 || ctx.Err() != nil {
		return nil
	}
	a := &ValuesAccount{}
	first := ""
	for _, p := range r.fleet.Peers() {
		if p.Answers() != nil || slices.Contains(r.unreachable, p.Number) {
			continue
		}
		list, err := r.fleet.(fleet.Keeper).Values(ctx, p.Number)
		if err != nil {
			a.Disagree = fmt.Sprintf("%s does not report its values: %v", p.Name, err)
			return a
		}
		a.Peers++
		if first == "" {
			first = p.Name
			a.take(list)
		} else if a.Disagree == "" {
			a.Disagree = difference(first, a.table, p.Name, tableOf(list))
		}
	}
	return a
}

// disagreement returns only the Disagree field of askValues, for a caller that waits until the peers agree.
func (r *run) disagreement(ctx context.Context) string {
	if a := r.askValues(ctx); a != nil {
		return a.Disagree
	}
	return ""
}

func (a *ValuesAccount) take(list []fleet.Message) {
	a.table = tableOf(list)
	a.Count = len(list)
	for _, m := range list[:min(len(list), maxListedValues)] {
		a.List = append(a.List, Value{Topic: m.Topic, Text: quantity.Cut(m.Text, maxValueText), ID: m.ID, Name: m.Name})
	}
}

func tableOf(list []fleet.Message) table {
	t := make(table, len(list))
	for _, m := range list {
		t[m.Topic] = m
	}
	return t
}

// difference describes the first topic in which two peers' tables differ, or returns "".
func difference(name string, t table, otherName string, other table) string {
	topics := slices.AppendSeq(slices.Collect(maps.Keys(t)), maps.Keys(other))
	slices.Sort(topics)
	for _, topic := range topics {
		a, b := t[topic], other[topic]
		if a.ID != b.ID || a.Text != b.Text || !slices.Equal(a.AllHeaders(), b.AllHeaders()) {
			return fmt.Sprintf("of %s, %s has %s, and %s has %s", quantity.Quote(topic, 60), name, t.describe(topic), otherName, other.describe(topic))
		}
	}
	return ""
}

func (t table) describe(topic string) string {
	m, has := t[topic]
	if !has {
		return "no value"
	}
	return fmt.Sprintf("%s (number %d of %s)", quantity.Quote(m.Text, 40), m.Seq, m.Name)
}

// valuesClaim expects all peers to have the same values. It may also list the expected values.
type valuesClaim struct {
	wanted []Value // an empty Text means that the topic must have no value
}

func readValues(r *reader, n *yaml.Node, kind string) claim {
	const example = `agree, or values: {prices/eu: "42", prices/old: null}`
	c := &valuesClaim{}
	if n.Kind == yaml.ScalarNode && n.Value == "agree" {
		return c
	}
	if n.Kind != yaml.MappingNode || len(n.Content) == 0 {
		r.fail(n.Line, kind+" does not say what is expected", "write %s: %s", kind, example)
		return c
	}
	r.pairs(n, kind, example, func(topic string, text *yaml.Node) {
		v := Value{Topic: topic}
		if !null(text) {
			r.value(text, "the value of "+quantity.Quote(topic, 60), &v.Text)
		}
		if err := wire.CheckTopic(topic); err != nil {
			r.fail(text.Line, quantity.Plain(err.Error()), "name a topic that a send keeps")
		}
		c.wanted = append(c.wanted, v)
	})
	return c
}

func (c *valuesClaim) want() string {
	if len(c.wanted) == 0 {
		return "all peers agree"
	}
	return "all agree, " + quantity.Number(len(c.wanted)) + " as named"
}

func (c *valuesClaim) check(k *checker) {
	if len(k.kept) == 0 {
		k.fail("no send keeps a value, so that the peers always agree", "add keep: true and a topic to a send, or remove the expectation")
		return
	}
	for _, v := range c.wanted {
		if !slices.Contains(k.kept, v.Topic) {
			k.fail("no send keeps a value of "+quantity.Quote(v.Topic, 60), "correct the topic, or add such a send")
		}
	}
}

func (c *valuesClaim) judge(res *Result) (string, bool) {
	a := res.Values
	switch {
	case a != nil && a.Disagree != "":
		return a.Disagree, false
	case a == nil || a.Peers == 0:
		return "no peer is running to query", false
	case a.Count == 0 && len(c.wanted) == 0:
		return "no peer has any value, which proves nothing; if that is right, expect values: {TOPIC: null}", false
	}
	for _, v := range c.wanted {
		if a.table[v.Topic].Text != v.Text {
			return fmt.Sprintf("of %s, all peers have %s", quantity.Quote(v.Topic, 60), a.table.describe(v.Topic)), false
		}
	}
	return quantity.Count(a.Count, "value") + ", the same at " + quantity.Count(a.Peers, "peer"), true
}
