package nemesis_test

import (
	"maps"
	"slices"
)

// This file is the whole oracle of the ordinary profile. It sees only what senders and readers were
// told, and it has no allowance: a gap or a count of missed messages excuses nothing.

// A transcript is what the senders and readers were told. All readers subscribed before the first
// event was sent.
type transcript struct {
	Events  []sending // The events of one sender are in the order of their sending.
	Values  []sending // So are the values, and each topic has one sender.
	Inboxes []inbox
	Tables  map[string]map[string]string // These are the final values, by machine and topic.
}

// A sending is one attempt to publish a unique text. A sender never retries.
type sending struct {
	Site, Sender string
	Topic, Text  string
	Acknowledged bool
}

// An inbox is what a reader, a consumer group or an MQTT session has received.
type inbox struct {
	Site, Reader string
	HasPosition  bool // The reader stores its position with each event. All others may get repeats.
	Got          []receipt
}

// A receipt is one received event. Run identifies a run of the peer that published it.
type receipt struct{ Text, Run string }

// checkEvents demands that each inbox has every acknowledged event, and none that was never sent.
// A reader with a position must get the events of its own site once, and in the order of each run.
// The other site's events have crossed the bridge, which may repeat them.
func (t transcript) checkEvents() (found []anomaly) {
	index := map[string]int{}
	for i, event := range t.Events {
		index[event.Text] = i
	}
	type source struct{ sender, run string }
	for _, in := range t.Inboxes {
		has := make([]bool, len(t.Events))
		newest := map[source]int{}
		for _, got := range in.Got {
			i, wasSent := index[got.Text]
			if !wasSent {
				found = append(found, anomaly{invented, in.Reader, got.Text})
				continue
			}
			from := source{t.Events[i].Sender, got.Run}
			exact := in.HasPosition && in.Site == t.Events[i].Site
			switch {
			case exact && has[i]:
				found = append(found, anomaly{repeated, in.Reader, got.Text})
			case exact && i < newest[from]:
				found = append(found, anomaly{reordered, in.Reader, got.Text})
			}
			has[i] = true
			newest[from] = max(newest[from], i)
		}
		for i, event := range t.Events {
			if event.Acknowledged && !has[i] {
				found = append(found, anomaly{lost, in.Reader, event.Text})
			}
		}
	}
	return found
}

// checkValues demands that all peers of both sites have the same value for each topic: the last
// acknowledged one, or a later one.
func (t transcript) checkValues() (found []anomaly) {
	allowed := map[string][]string{}
	for _, value := range t.Values {
		switch {
		case value.Acknowledged:
			allowed[value.Topic] = nil
		case allowed[value.Topic] == nil:
			allowed[value.Topic] = []string{""} // Before an acknowledgement, the topic may be unset.
		}
		allowed[value.Topic] = append(allowed[value.Topic], value.Text)
	}
	machines := slices.Sorted(maps.Keys(t.Tables))
	for _, topic := range slices.Sorted(maps.Keys(allowed)) {
		for _, machine := range machines {
			switch text := t.Tables[machine][topic]; {
			case !slices.Contains(allowed[topic], text):
				found = append(found, anomaly{valueLost, machine, topic})
			case text != t.Tables[machines[0]][topic]:
				found = append(found, anomaly{diverged, machine, topic})
			}
		}
	}
	return found
}
