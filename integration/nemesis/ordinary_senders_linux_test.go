package nemesis_test

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"time"
)

const (
	// sendEvery is the pause after each message of a sender.
	sendEvery = 400 * time.Millisecond
	// cronEvery is the pause after each `send --once`. Each is a new publisher, and at this pace a
	// plan stays below the 496 marks of a position.
	cronEvery = 3 * time.Second

	backlogEvents = 2000
	batchEvents   = 500 // One request holds at most 1 MiB.
	receiptBytes  = 800
	backlogBytes  = backlogEvents * receiptBytes
)

// receiptPadding follows the text of each event of a backlog.
var receiptPadding = strings.Repeat(".", receiptBytes)

// A sendLog records attempts to publish. The zero value is empty, and safe for concurrent use.
type sendLog struct {
	mu   sync.Mutex
	list []sending
}

// attempt makes count unique texts, and records whether publish gets them acknowledged.
func (l *sendLog) attempt(s sending, count int, publish func(texts []string) bool) bool {
	var texts []string
	l.mu.Lock()
	first := len(l.list)
	for i := range count {
		s.Text = fmt.Sprint(s.Sender, "-", first+i)
		l.list = append(l.list, s)
		texts = append(texts, s.Text)
	}
	l.mu.Unlock()

	acknowledged := publish(texts)

	l.mu.Lock()
	defer l.mu.Unlock()
	for i := range count {
		l.list[first+i].Acknowledged = acknowledged
	}
	return acknowledged
}

func (l *sendLog) all() []sending {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.list)
}

// eventFrom describes an event of a sender at the site.
func (s *site) eventFrom(sender string) sending {
	return sending{Site: s.name, Sender: sender, Topic: topicOf(s.name + "/" + sender)}
}

// repeat calls f until ctx ends, with a pause after each call.
func repeat(ctx context.Context, pause time.Duration, f func()) {
	for ctx.Err() == nil {
		f()
		select {
		case <-ctx.Done():
		case <-time.After(pause):
		}
	}
}

// startSenders gives a machine a sender of events and values over HTTP, and one of events over
// MQTT. They wait out a pause of their peer, so no message overtakes an earlier one of its sender.
func (o *ordinary) startSenders(s *site, p *peer) {
	o.senders.Go(func() {
		event := s.eventFrom(p.machine + "-http")
		repeat(o.sending, sendEvery, func() {
			o.events.attempt(event, 1, func(texts []string) bool { return p.post("/publish?topic="+event.Topic, texts[0]) })
			o.setValue(s, p)
		})
	})
	o.senders.Go(func() {
		event := s.eventFrom(p.machine + "-mqtt")
		conn := &mqttConn{err: net.ErrClosed}
		repeat(o.sending, sendEvery, func() {
			if conn.err != nil {
				conn.drop()
				conn = dialMQTTWith(patience, p, event.Sender, nil)
			}
			o.events.attempt(event, 1, func(texts []string) bool { return conn.publish(0, event.Topic, texts[0]) })
		})
		conn.drop()
	})
}

// setValue turns to a new topic every few seconds, so the final values show what each fault has left.
func (o *ordinary) setValue(s *site, p *peer) {
	topic := fmt.Sprintf("values/%s/%s/%d", s.name, p.machine, o.now()/topicEvery)
	value := sending{Site: s.name, Sender: p.machine, Topic: topic}
	o.values.attempt(value, 1, func(texts []string) bool { return p.post("/publish?keep=true&topic="+topic, texts[0]) })
}

func (o *ordinary) sendBacklog(p *peer) {
	event := o.shop.eventFrom(p.machine + "-backlog")
	for range backlogEvents / batchEvents {
		acknowledged := o.events.attempt(event, batchEvents, func(texts []string) bool {
			end := receiptPadding + "\n"
			return p.post("/publish/lines?topic="+event.Topic, strings.Join(texts, end)+end)
		})
		if !acknowledged {
			o.t.Fatalf("%s runs, but has not acknowledged the backlog", p.machine)
		}
	}
}

// sendOnce runs `send --once` on a host of the shop that has no peer.
func (o *ordinary) sendOnce() bool {
	event := o.shop.eventFrom("cron")
	return o.events.attempt(event, 1, func(texts []string) bool {
		args := o.cron.onHost(peerProgram, "send", "--once", "--topic", event.Topic, texts[0])
		cmd := exec.CommandContext(o.t.Context(), args[0], args[1:]...)
		cmd.Env = o.environment()
		return cmd.Run() == nil
	})
}

// post makes one request, and reports whether the peer has acknowledged it.
func (p *peer) post(path, body string) bool {
	patient := http.Client{Transport: client.Transport, Timeout: patience}
	response, err := patient.Post(p.url(path), "text/plain", strings.NewReader(body))
	if err != nil {
		return false
	}
	defer func() { _ = response.Body.Close() }()
	if response.StatusCode != http.StatusOK {
		_ = p.refusal(response) // It fails the test if the peer blames the request.
	}
	return response.StatusCode == http.StatusOK
}
