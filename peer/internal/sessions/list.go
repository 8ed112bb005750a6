package sessions

import (
	"iter"
	"maps"
	"slices"
)

// Summary is a session as an operator sees it.
type Summary struct {
	ClientID string
	Filters  []string // sorted
	Queued   []string // those of Filters at QoS 1. Nothing waits for the others
	Position string   // behind what the latest connection has acknowledged
	Latest   string   // the topic of that connection's record
	Open     bool     // that record does not say that the connection has ended
	Topics   []string // of its records. To delete them all ends the session of an offline client
}

// List returns the sessions among kept values, which it takes as topic and text, by client ID. It passes over other values, and
// records that cannot be read. A client is connected if presence has its [TokenName].
func List(kept iter.Seq2[string, []byte]) (list []Summary) {
	records := map[string][]*Record{}
	topics := map[string][]string{}
	topicOf := map[*Record]string{}
	for topic, text := range kept {
		if HashIn(topic) == "" {
			continue
		}
		if r, err := Decode(text); err == nil {
			records[r.ClientID] = append(records[r.ClientID], r)
			topics[r.ClientID] = append(topics[r.ClientID], topic)
			topicOf[r] = topic
		}
	}
	for _, id := range slices.Sorted(maps.Keys(records)) {
		r := Merge(records[id], 0)
		if r == nil {
			continue
		}
		s := Summary{ClientID: id, Position: r.Position, Latest: topicOf[r], Open: !r.Closed, Topics: topics[id]}
		for _, f := range r.Filters {
			s.Filters = append(s.Filters, f.Text)
			if f.Queues() {
				s.Queued = append(s.Queued, f.Text)
			}
		}
		list = append(list, s)
	}
	return list
}
