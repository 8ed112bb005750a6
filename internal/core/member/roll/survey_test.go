package roll

import (
	"testing"
	"time"

	"hearsay/internal/core/kv/values"
	"hearsay/internal/core/send/outbox"
	"hearsay/internal/core/wire"
)

func TestASurveyKnowsOfMachinesAlsoWhileTheyAreOff(t *testing.T) {
	r, log := newRoster()
	var version uint64
	set := func(name string, post outbox.Post) {
		version++
		head := &wire.Head{Topic: post.Topic, Headers: post.Headers, Version: version}
		log.ValueTable().Offer(0, &values.Arrival{Head: head, Text: post.Text, Seq: version, Name: name})
	}
	want := func(why string, after time.Duration, survey Survey) {
		t.Helper()
		if got := r.Survey(start.Add(after)); got != survey {
			t.Errorf("%s: got %+v, want %+v", why, got, survey)
		}
	}
	set("self", recordPost(Topic("self"), r.own.Text()))
	want("a peer's own record does not count", 0, Survey{})

	till := New(Config{Set: func(post outbox.Post, _ outbox.Dater) error { set("till", post); return nil }}, Peer{Name: "till", Retain: 9 * time.Hour, Log: log.Log}, start)
	set("till", recordPost(Topic("till"), till.own.Text()))
	want("another machine runs", 0, Survey{Others: true, Retain: 9 * time.Hour})
	till.begun = true
	till.Leave(start)
	want("it is stopped", time.Hour-1, Survey{Others: true})
	want("it has been off for the retention time", time.Hour, Survey{})
}
