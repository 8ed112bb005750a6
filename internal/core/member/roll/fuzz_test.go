package roll

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"hearsay/internal/core/kv/values"
	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/log/lack"
	"hearsay/internal/core/wire"
)

// A machine's name and record survive a round trip, and no time in the record overflows.
func FuzzRecord(f *testing.F) {
	f.Add("till", []byte(`{"addr":"10.0.0.1:7","release":"v0.8.0","retain_ms":600000,"away_ms":5,"dated":true}`))
	f.Add("a/+#%2F", []byte(`{"bundles":true,"folder":true}`))
	f.Add("till", []byte(`{"folder":true,"folder_id":"00000000000000a1","run":"0123456789abcdef0123456789abcdef"}`))
	f.Add("till", []byte(`{"away_ms":9223372036854775807}`))
	f.Fuzz(func(t *testing.T, name string, text []byte) {
		r, ok := Parse(text)
		if !ok {
			return
		}
		topic := Topic(name)
		if strings.ContainsAny(strings.TrimPrefix(topic, values.RosterTopics), "/+#") {
			t.Fatalf("the name is not one level of %q", topic)
		}
		want := Machine{Record: r, Name: name, Topic: topic, Written: start}
		if got := decode(&values.Value{Topic: topic, Text: r.Text()}, start); got == nil || *got != want {
			t.Fatalf("%+v returns as %+v", want, got)
		}
		if away := want.Away(start); away.Milliseconds() != r.AwayMS {
			t.Fatalf("%+v is away for %v", r, away)
		}
		if _, ttl := r.Mark(time.Second, time.Minute); ttl <= 0 || ttl > wire.MaxTTL {
			t.Fatalf("the mark of %+v lives for %v", r, ttl)
		}
	})
}

// No answer to a roll call takes unbounded room, counts for a future call, or makes a read wait for ever.
func FuzzAnswer(f *testing.F) {
	r, _ := newRoster()
	for _, at := range []time.Duration{time.Second, time.Hour} {
		f.Add(fmt.Appendf(nil, `{"caller":%q,"at":%d,"marks":[{"p":7,"seq":3,"age_ms":10}]}`, r.peer.ID, at))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		r, _ := newRoster()
		now := start.Add(time.Minute)
		got := new(answered)
		r.check.answers = map[string]*answered{"till": got}
		r.takeAnswer(now, &journal.Message{Name: "till", Text: text})
		if len(got.marks) > 2*maxMarks || got.calledAt.After(now) {
			t.Fatalf("%+v is accepted", got)
		}
		query := lack.Query{Until: time.Hour}
		for range len(got.marks) + 2 { // each mark that expires may restart the wait
			if !r.judgeMarks(now, got, query).Wait {
				return
			}
			now = now.Add(markTimeout)
		}
		t.Fatalf("a read still waits for %+v", got)
	})
}
