package roll

import (
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"hearsay/internal/core/kv/values"
	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/log/journaltest"
	"hearsay/internal/core/send/outbox"
	"hearsay/internal/core/wire"
)

// inquirySite has three machines. The caller has message 1 of the till, and has heard of message 2.
type inquirySite struct {
	records map[string]*Record
	answers map[string]*answer // The machines that answer, and what they add to the question.
	isOld   bool               // The answers come from release 0.12.0.
	// relayStopped is when the relay was stopped, relative to message 1. It is zero if the relay runs.
	relayStopped time.Duration
}

func TestAnInquiryEndsTheWaitOnlyForAMessageThatNoFolderHas(t *testing.T) {
	till := journaltest.NewPublisher(0)
	till.Name = "till"
	till.Publish(journaltest.Message{Published: start})
	id := journal.Publisher(till.ID)
	for name, test := range map[string]struct {
		change   func(*inquirySite)
		wantVoid bool
	}{
		"nobody has it":                 {func(*inquirySite) {}, true},
		"another machine is missing":    {func(s *inquirySite) { s.records["relay"].AwayMS = 1; delete(s.answers, "relay") }, false},
		"another had stopped before":    {func(s *inquirySite) { s.stopRelay(-time.Minute) }, true},
		"another had just stopped":      {func(s *inquirySite) { s.stopRelay(-time.Second) }, false},
		"the till has it":               {func(s *inquirySite) { s.answers["till"].Marks = []mark{{Publisher: id, Seq: 2}} }, false},
		"another machine has it":        {func(s *inquirySite) { s.answers["relay"].Marks = []mark{{Publisher: id, Seq: 2}} }, false},
		"the till does not answer":      {func(s *inquirySite) { delete(s.answers, "till") }, false},
		"the till is missing":           {func(s *inquirySite) { s.records["till"].AwayMS = 1 }, false},
		"the till was removed":          {func(s *inquirySite) { s.records["till"] = nil; delete(s.answers, "till") }, false},
		"the till was renamed":          {func(s *inquirySite) { s.rename("till", "till-2") }, true},
		"the till has no folder":        {func(s *inquirySite) { s.records["till"].Folder = false }, false},
		"the till has a new disk":       {func(s *inquirySite) { s.answers["till"].Runs = nil }, false},
		"the till has an older copy":    {func(s *inquirySite) { s.answers["till"].Runs = []wire.ID{runOf("earlier")} }, false},
		"the till runs release 0.12.0":  {func(s *inquirySite) { s.isOld = true }, false},
		"an earlier machine must do it": {func(s *inquirySite) { s.records["attic"] = folderOf("attic") }, false},
	} {
		t.Run(name, func(t *testing.T) {
			site := &inquirySite{
				records: map[string]*Record{"office": folderOf("office"), "relay": folderOf("relay"), "till": folderOf("till")},
				answers: map[string]*answer{"relay": {}, "till": {Runs: []wire.ID{till.ID.ID()}}},
			}
			test.change(site)
			log := journaltest.Start(journaltest.LargeFolder, start)
			log.Receive(till, 1)
			log.Origin(till).Announced(2, 0)
			log.Evidence().Review()
			site.run(log)
			if got := log.Evidence().IsVoid(id, 2); got != test.wantVoid {
				t.Errorf("the message is void: %v", got)
			}
		})
	}
}

func (s *inquirySite) stopRelay(at time.Duration) {
	s.relayStopped = at
	s.records["relay"] = nil
	delete(s.answers, "relay")
}

func (s *inquirySite) rename(old, name string) {
	s.records[old] = nil
	s.records[name] = folderOf(name)
	s.answers[name] = s.answers[old]
	delete(s.answers, old)
}

// run lets the office inquire for as long as a read would wait.
func (s *inquirySite) run(log *journaltest.Peer) {
	for name, record := range s.records {
		arrival := &values.Arrival{Head: &wire.Head{Topic: Topic(name), Version: 1}, Seq: 1}
		if record != nil {
			arrival.Text = record.Text()
		}
		if name == "relay" && s.relayStopped != 0 {
			arrival.Name = name
			arrival.Published = s.relayStopped
			arrival.Head.Headers = []wire.Header{{Key: folderHeader, Value: "1"}}
		}
		log.ValueTable().Offer(0, arrival)
	}
	var calls [][]byte
	cfg := Config{Post: func(p outbox.Post) error { calls = append(calls, p.Text); return nil }}
	r := New(cfg, Peer{ID: runOf("office"), Name: "office", Retain: time.Hour, Log: log.Log, HasJoined: func() bool { return true }}, start)
	for range markTimeout / time.Second {
		log.Wait(time.Second)
		r.inquire(log.Now())
		for _, call := range calls {
			s.answer(r, log.Now(), call)
		}
		calls = nil
	}
}

func (s *inquirySite) answer(r *Roster, now time.Time, call []byte) {
	for name, a := range s.answers {
		_ = json.Unmarshal(call, &a.question)
		if s.isOld {
			a.Wanted = nil
		}
		text, _ := json.Marshal(a)
		r.takeAnswer(now, &journal.Message{Origin: wire.NewOrigin(runOf(name), 1), Name: name, Text: text})
	}
}

func folderOf(name string) *Record { return &Record{Folder: true, Run: runOf(name)} }

// runOf returns the ID of a machine's peer.
func runOf(name string) wire.ID { return wire.ID(fmt.Sprintf("%032x", name)) }
