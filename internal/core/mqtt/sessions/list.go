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
	Queued   []string // the Filters at QoS 1; no messages are queued for the other filters
	Position string   // the log position up to which the client's latest connection has acknowledged messages
	Latest   string   // the topic under which the client's latest connection has stored the session
	Open     bool     // the latest record does not say that its connection has ended
	Topics   []string // the topics of the session's records; deleting them all ends an offline client's session
}

// List returns the sessions that are stored in the given retained messages, sorted by client ID.
// kept yields the topic and payload of each message. List skips messages that are not readable session records.
// The result does not say whether a client is connected. For that, look for a presence token with its [TokenName].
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
