package mqtt

import (
	"fmt"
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

// sysSent is what one client has of the figures.
type sysSent struct {
	texts map[string]string // by topic
	fresh bool              // it got some since the last report began, which may be newer than that report's
}

// note records the figures with which these retained messages begin.
func (s *sysSent) note(r *retained) {
	for i := 0; i < len(r.values) && strings.HasPrefix(r.values[i].Topic, sysTopics); i++ {
		m := &r.values[i]
		if !r.filters.selects(m.Topic) {
			continue
		}
		if s.texts == nil {
			s.texts = map[string]string{}
		}
		s.texts[m.Topic] = string(m.Text)
		s.fresh = true
	}
}

// reportSys sends each subscriber the figures that differ from those that it has.
func (s *Server) reportSys() {
	clients := s.allClients()
	for _, c := range clients {
		c.outbound.mu.Lock()
		c.outbound.sys.fresh = false
		c.outbound.mu.Unlock()
	}
	var figures []node.Message
	s.onLoop(func(now time.Time) { figures = s.sysValues(now) })
	for _, c := range clients {
		c.outbound.addFigures(figures)
	}
}

// addFigures leaves a client to the next report if it subscribes during this one, or is behind.
func (o *outbound) addFigures(figures []node.Message) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.sys.fresh || o.paused || len(o.retained) > 0 {
		return
	}
	var changed []node.Message
	for i := range figures {
		if m := &figures[i]; o.filters.selects(m.Topic) && o.sys.texts[m.Topic] != string(m.Text) {
			changed = append(changed, *m)
		}
	}
	_ = o.addRetained(&retained{filters: &o.filters, values: changed, live: true}) // the next report tries again
}
