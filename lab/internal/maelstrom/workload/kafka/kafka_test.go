package kafka_test

import (
	"slices"
	"strings"
	"testing"

	"hearsay/internal/quantity"
	"hearsay/lab/internal/maelstrom"
	"hearsay/lab/internal/maelstrom/clustertest"
	"hearsay/lab/internal/maelstrom/protocol"
	"hearsay/lab/internal/maelstrom/workload/kafka"
)

func firstEntries(n int, entries []clustertest.LogEntry) []clustertest.LogEntry {
	return entries[:min(n, len(entries))]
}

func TestACorrectLogPasses(t *testing.T) {
	for name, vary := range map[string]func(*clustertest.Broker){
		"whole polls": func(*clustertest.Broker) {},
		"short and empty polls": func(b *clustertest.Broker) {
			empty := clustertest.Every(3)
			b.Poll = func(_ *clustertest.Asked, _ string, entries []clustertest.LogEntry) []clustertest.LogEntry {
				if empty() {
					return nil
				}
				return firstEntries(1, entries)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			b := clustertest.NewBroker()
			vary(b)
			s := clustertest.NewStage(t, maelstrom.Kafka).Play(clustertest.OneByOne(b.Handle))
			s.WantPass()
			if r := s.Report(); r.Succeeded != r.Operations || len(b.Commits) != len(b.Logs) || len(b.Logs) < 20 {
				t.Errorf("%d of %d keys have a commit: %+v", len(b.Commits), len(b.Logs), r)
			}
		})
	}
}

func TestASendWithAnUnknownResultMayTakeEffectOrNot(t *testing.T) {
	b := clustertest.NewBroker()
	fails, stores := clustertest.Every(5), clustertest.Every(2)
	b.Send = func(q *clustertest.Asked) bool {
		if !fails() {
			return false
		}
		if stores() {
			b.Add(q)
		}
		q.Refuse(13)
		return true
	}
	clustertest.NewStage(t, maelstrom.Kafka).Play(clustertest.OneByOne(b.Handle)).WantPass("send-error")
}

func TestAFailedCommitDoesNotUndoItsPoll(t *testing.T) {
	b := clustertest.NewBroker()
	fails := clustertest.Every(2)
	clustertest.NewStage(t, maelstrom.Kafka).Play(clustertest.OneByOne(func(q *clustertest.Asked) {
		if q.Body.Type == protocol.TypeCommit && fails() {
			q.Refuse(11)
			return
		}
		b.Handle(q)
	})).WantPass("commit_offsets-error")
}

func TestEachAnomalyOfALogHasItsNameAndItsSmallestExample(t *testing.T) {
	for _, c := range []struct {
		clustertest.Wanted
		plant func(b *clustertest.Broker)
	}{
		{clustertest.Wanted{Anomaly: "inconsistent-offsets", Operations: 2, Text: "the nodes must agree on each offset"}, func(b *clustertest.Broker) {
			own := map[int]*clustertest.Broker{1: clustertest.NewBroker(), 2: clustertest.NewBroker()}
			b.Send = func(q *clustertest.Asked) bool { return q.AnswerOffset(own[q.Node].Add(q)) }
		}},
		{clustertest.Wanted{Anomaly: "duplicate", Operations: 2, Text: "append a message once"}, func(b *clustertest.Broker) {
			retries := clustertest.Every(50)
			b.Send = func(q *clustertest.Asked) bool {
				if retries() {
					b.Add(q)
				}
				return false
			}
		}},
		{clustertest.Wanted{Anomaly: "lost-write", Operations: 2, Text: "no poll returned the acknowledged offset 10 of key"}, func(b *clustertest.Broker) {
			b.Poll = func(_ *clustertest.Asked, _ string, entries []clustertest.LogEntry) []clustertest.LogEntry {
				return slices.DeleteFunc(entries, func(e clustertest.LogEntry) bool { return e[0] == 10 })
			}
		}},
		{clustertest.Wanted{Anomaly: "unseen", Operations: 1, Text: "offset 40 of key"}, func(b *clustertest.Broker) {
			b.Poll = func(_ *clustertest.Asked, _ string, entries []clustertest.LogEntry) []clustertest.LogEntry {
				return slices.DeleteFunc(entries, func(e clustertest.LogEntry) bool { return e[0] == 40 })
			}
		}},
		{clustertest.Wanted{Anomaly: "poll-skip", Operations: 3, Text: "in its next poll"}, func(b *clustertest.Broker) {
			b.Poll = func(q *clustertest.Asked, key string, entries []clustertest.LogEntry) []clustertest.LogEntry {
				if q.Node == 2 && q.Body.Offsets[key] == 11 && len(entries) > 0 {
					entries = entries[1:]
				}
				return firstEntries(1, entries)
			}
		}},
		{clustertest.Wanted{Anomaly: "int-poll-skip", Operations: 2, Text: "in the same answer the offset 14, which skips 12"}, func(b *clustertest.Broker) {
			b.Poll = func(q *clustertest.Asked, _ string, entries []clustertest.LogEntry) []clustertest.LogEntry {
				if q.Node == 2 && len(entries) > 2 && entries[0][0] == 10 {
					return slices.Delete(entries, 1, 2)
				}
				return entries
			}
		}},
		{clustertest.Wanted{Anomaly: "nonmonotonic-poll", Operations: 2, Text: "none below the requested offset"}, func(b *clustertest.Broker) {
			b.Poll = func(_ *clustertest.Asked, key string, _ []clustertest.LogEntry) []clustertest.LogEntry {
				return b.Logs[key]
			}
		}},
		{clustertest.Wanted{Anomaly: "int-nonmonotonic-poll", Operations: 1, Text: "sorted by offset"}, func(b *clustertest.Broker) {
			b.Poll = func(_ *clustertest.Asked, _ string, entries []clustertest.LogEntry) []clustertest.LogEntry {
				if len(entries) == 0 {
					return nil
				}
				return slices.Insert(entries, 0, entries[0])
			}
		}},
		{clustertest.Wanted{Anomaly: "nonmonotonic-send", Operations: 2, Text: "and then the lower offset"}, func(b *clustertest.Broker) {
			b.Send = func(q *clustertest.Asked) bool { return q.AnswerOffset(int64(100 - q.Body.Msg)) }
		}},
		{clustertest.Wanted{Anomaly: "G1a", Operations: 2, Text: "whose send got the definite error 14"}, func(b *clustertest.Broker) {
			fails := clustertest.Every(50)
			b.Send = func(q *clustertest.Asked) bool {
				if !fails() {
					return false
				}
				b.Add(q)
				q.Refuse(protocol.CodeAbort)
				return true
			}
		}},
		{clustertest.Wanted{Anomaly: "invented", Operations: 1, Text: "pairs [offset, message] in that order"}, func(b *clustertest.Broker) {
			b.Poll = func(_ *clustertest.Asked, _ string, entries []clustertest.LogEntry) []clustertest.LogEntry {
				return append(entries, clustertest.LogEntry{1000, 0})
			}
		}},
	} {
		t.Run(c.Anomaly, func(t *testing.T) {
			b := clustertest.NewBroker()
			c.plant(b)
			s := clustertest.NewStage(t, maelstrom.Kafka).Play(clustertest.OneByOne(b.Handle))
			e := s.WantAnomaly(c.Wanted)
			if c.Anomaly != "inconsistent-offsets" {
				return
			}
			for _, op := range e.Operations {
				if !strings.HasPrefix(op.Text, "send ") || len(s.Report().Examples) > 2 {
					t.Errorf("want two sends, got %+v", s.Report().Examples)
				}
			}
		})
	}
}

// withUnpolledMessages returns a stage whose clients have polled none of their messages, and its broker.
func withUnpolledMessages(t *testing.T) (*clustertest.Stage, *clustertest.Broker) {
	b := clustertest.NewBroker()
	b.Poll = func(*clustertest.Asked, string, []clustertest.LogEntry) []clustertest.LogEntry { return nil }
	return clustertest.NewStage(t, maelstrom.Kafka).Load(100, clustertest.OneByOne(b.Handle)), b
}

func answerFlat(q *clustertest.Asked) { q.Answer("msgs", []byte(`{"9":[1,2]}`)) }

func TestFinalPollsThatAllFailAreTheCauseAndNoMessageIsUnseen(t *testing.T) {
	for cause, p := range map[string]clustertest.Program{
		"did not answer a request of type poll within 5s, so the result is unknown: it may be in a deadlock": func([]*clustertest.Asked) {},
		"answered poll with the malformed": clustertest.OneByOne(answerFlat),
	} {
		s, _ := withUnpolledMessages(t)
		s.Finish(p).WantViolation("cannot be judged, since all its final polls have failed; it " + cause)
		if r := s.Report(); r.Wrong > 0 {
			t.Errorf("%+v", r.Examples)
		}
	}
}

func TestUnseenMessagesNameTheFinalPollsThatFailed(t *testing.T) {
	for why, fail := range map[string]func(*clustertest.Asked){
		"if the node is only slow":         func(*clustertest.Asked) {},
		"answered poll with the malformed": answerFlat,
	} {
		s, b := withUnpolledMessages(t)
		answered := map[int]bool{}
		s.Finish(clustertest.OneByOne(func(q *clustertest.Asked) {
			if answered[q.Node] {
				fail(q)
				return
			}
			answered[q.Node] = true
			b.Handle(q)
		})).WantAnomaly(clustertest.Wanted{Anomaly: "unseen", Operations: 1, Text: why})
	}
}

func TestLogsThatNeverReplicateAreToldSo(t *testing.T) {
	own := map[int]*clustertest.Broker{1: clustertest.NewBroker(), 2: clustertest.NewBroker()}
	for node, b := range own {
		b.Send = func(q *clustertest.Asked) bool {
			offset := int64(2*len(b.Logs[q.Body.Key]) + node)
			b.Logs[q.Body.Key] = append(b.Logs[q.Body.Key], clustertest.LogEntry{offset, int64(q.Body.Msg)})
			return q.AnswerOffset(offset)
		}
	}
	r := clustertest.NewStage(t, maelstrom.Kafka).Play(clustertest.OneByOne(func(q *clustertest.Asked) { own[q.Node].Handle(q) })).Report()
	if len(r.Examples) != 2 {
		t.Fatalf("want both kinds of skip, got %+v", r.Examples)
	}
	for _, e := range r.Examples {
		if !strings.Contains(e.Text, "no node has sent any message") || !strings.HasSuffix(e.Text, " of the "+quantity.Count(r.Wrong, "case")+")") {
			t.Errorf("%s: %s", e.Anomaly, e.Text)
		}
	}
}

func TestANodeThatIsTooSlowToPollAllKeysAtOncePasses(t *testing.T) {
	b := clustertest.NewBroker()
	p := clustertest.OneByOne(func(q *clustertest.Asked) {
		if len(q.Body.Offsets) <= kafka.RereadKeys {
			b.Handle(q)
		}
	})
	s := clustertest.NewStage(t, maelstrom.Kafka).Load(2500, p)
	b.Poll = func(*clustertest.Asked, string, []clustertest.LogEntry) []clustertest.LogEntry { return nil }
	s.Load(50, p) // No client polls these last messages.
	b.Poll = nil
	s.Finish(p).WantPass()
	if len(b.Logs) <= kafka.RereadKeys {
		t.Errorf("there are only %d keys", len(b.Logs))
	}
}

func TestWrongCommitsAreOnlyNoted(t *testing.T) {
	for kind, list := range map[string]func(keys []string) string{
		"commit-lost":  func([]string) string { return `{}` },
		"commit-ahead": func(keys []string) string { return `{"` + strings.Join(keys, `":1000,"`) + `":1000}` },
	} {
		b := clustertest.NewBroker()
		p := clustertest.OneByOne(func(q *clustertest.Asked) {
			if q.Body.Type == protocol.TypeListCommits {
				q.Answer("offsets", []byte(list(q.Body.Keys)))
				return
			}
			b.Handle(q)
		})
		clustertest.NewStage(t, maelstrom.Kafka).Load(2000, p).Finish(p).WantPass(kind)
	}
}

func TestALogKeepsABoundedRecordOfAFloodOfOffsets(t *testing.T) {
	b := clustertest.NewBroker()
	offset := int64(100)
	b.Poll = func(_ *clustertest.Asked, _ string, entries []clustertest.LogEntry) []clustertest.LogEntry {
		for range min(len(b.Logs), 50) {
			offset += 2
			entries = append(entries, clustertest.LogEntry{offset, 1})
		}
		return entries
	}
	s := clustertest.NewStage(t, maelstrom.Kafka).Play(clustertest.OneByOne(b.Handle))
	s.Workload.(*kafka.Workload).WantBoundedLogs(t)
	if s.Report().Wrong == 0 {
		t.Error("the run passes")
	}
}

func TestOffsetsMayBeAsLargeAsTimestamps(t *testing.T) {
	for text, want := range map[string]int64{"1700000000000000001": 1700000000000000001, "3.0": 3, "1e3": 1000, "0": 0} {
		if got, ok := kafka.OffsetOf([]byte(text)); !ok || got != want {
			t.Errorf("%s is %d, %v", text, got, ok)
		}
	}
}
