package mqtt

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"hearsay/peer/internal/release"
	"hearsay/peer/node"
)

const (
	sysTopics = "$SYS/broker/"
	// sysEvery is how often subscribers get the figures that have changed. It is Mosquitto's default.
	sysEvery = 10 * time.Second
)

// sysValues are this peer's figures under Mosquitto's names. They are no values of the mesh. It runs on the loop.
func (s *Server) sysValues(now time.Time) (list []node.Message) {
	var status node.MQTTStatus
	online := s.countMessages(&status)
	offline := len(s.records.sessions)
	var filters int64
	for _, c := range online {
		filters += c.filterCount.Load()
		if s.records.sessions[c.hash] != nil {
			offline--
		}
	}
	for _, figure := range [][2]string{
		{"version", "hearsay version " + release.Number},
		{"uptime", fmt.Sprintf("%d seconds", s.core.Log.Instant(now)/time.Second)},
		{"clients/connected", fmt.Sprint(len(online))},
		{"clients/active", fmt.Sprint(len(online))},
		{"clients/disconnected", fmt.Sprint(offline)},
		{"clients/total", fmt.Sprint(len(online) + offline)},
		{"subscriptions/count", fmt.Sprint(filters)},
		{"retained messages/count", fmt.Sprint(s.table.Visible())},
		{"messages/received", fmt.Sprint(s.counts.in.packets.Load())},
		{"messages/sent", fmt.Sprint(s.counts.out.packets.Load())},
		{"bytes/received", fmt.Sprint(s.counts.in.bytes.Load())},
		{"bytes/sent", fmt.Sprint(s.counts.out.bytes.Load())},
		{"publish/messages/received", fmt.Sprint(status.Received)},
		{"publish/messages/sent", fmt.Sprint(status.Delivered)},
		{"publish/messages/dropped", fmt.Sprint(s.counts.missed.Load())},
	} {
		list = append(list, node.Message{Topic: sysTopics + figure[0], Text: []byte(figure[1]), Kept: true, Transient: true})
	}
	return list
}

func isSys(s *subscription) bool { return strings.HasPrefix(s.String(), "$SYS/") }

// sysReporter sends the figures that have changed.
type sysReporter struct {
	server *Server
	last   map[string]string
}

func (r *sysReporter) report() {
	s := r.server
	var changed []node.Message
	s.onLoop(func(now time.Time) { changed = s.sysValues(now) })
	changed = slices.DeleteFunc(changed, func(m node.Message) bool { return r.last[m.Topic] == string(m.Text) })
	for i := range changed {
		r.last[changed[i].Topic] = string(changed[i].Text)
	}
	for _, c := range s.allClients() {
		o := &c.outbound
		o.mu.Lock()
		if len(o.retained) == 0 && slices.ContainsFunc(changed, func(m node.Message) bool { return o.filters.selects(m.Topic) }) {
			_ = o.addRetained(&retained{filters: &o.filters, values: changed, live: true}) // a client that is so far behind does without
		}
		o.mu.Unlock()
	}
}
