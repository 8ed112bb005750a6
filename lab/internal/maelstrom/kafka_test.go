package maelstrom

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"hearsay/lab/quantity"
)

// logEntry is an offset and a message.
type logEntry = [2]int64

// broker is a correct log that both nodes share. A test plants a bug by setting a hook.
type broker struct {
	logs    map[string][]logEntry
	commits map[string]int64
	// send may take over a send, and then reports true.
	send func(q *asked) bool
	// poll may change what a poll returns for a key.
	poll func(q *asked, key string, entries []logEntry) []logEntry
}

func newBroker() *broker { return &broker{logs: map[string][]logEntry{}, commits: map[string]int64{}} }

// add appends a message. The offsets have gaps.
func (b *broker) add(q *asked) int64 {
	offset := int64(10 + 2*len(b.logs[q.Body.Key]))
	b.logs[q.Body.Key] = append(b.logs[q.Body.Key], logEntry{offset, int64(q.Body.Msg)})
	return offset
}

func (q *asked) answerOffset(offset int64) bool {
	q.answer("offset", mustMarshal(offset))
	return true
}

func (b *broker) handle(q *asked) {
	switch q.Body.Type {
	case typeSend:
		if b.send == nil || !b.send(q) {
			q.answerOffset(b.add(q))
		}
	case typePoll:
		msgs := map[string][]logEntry{}
		for _, key := range slices.Sorted(maps.Keys(q.Body.Offsets)) {
			msgs[key] = slices.DeleteFunc(slices.Clone(b.logs[key]), func(e logEntry) bool { return e[0] < q.Body.Offsets[key] })
			if b.poll != nil {
				msgs[key] = b.poll(q, key, msgs[key])
			}
		}
		q.answer("msgs", mustMarshal(msgs))
	case typeCommit:
		maps.Copy(b.commits, q.Body.Offsets)
		q.acknowledge()
	case typeListCommits:
		q.answer("offsets", mustMarshal(b.commits))
	}
}

func firstEntries(n int, entries []logEntry) []logEntry { return entries[:min(n, len(entries))] }

func TestACorrectLogPasses(t *testing.T) {
	for name, vary := range map[string]func(*broker){
		"whole polls": func(*broker) {},
		"short and empty polls": func(b *broker) {
			empty := every(3)
			b.poll = func(_ *asked, _ string, entries []logEntry) []logEntry {
				if empty() {
					return nil
				}
				return firstEntries(1, entries)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBroker()
			vary(b)
			s := newStage(t, Kafka).play(oneByOne(b.handle))
			s.wantPass()
			if r := s.Report(); r.Succeeded != r.Operations || len(b.commits) != len(b.logs) || len(b.logs) < 20 {
				t.Errorf("%d of %d keys have a commit: %+v", len(b.commits), len(b.logs), r)
			}
		})
	}
}

func TestASendWithAnUnknownResultMayTakeEffectOrNot(t *testing.T) {
	b := newBroker()
	fails, stores := every(5), every(2)
	b.send = func(q *asked) bool {
		if !fails() {
			return false
		}
		if stores() {
			b.add(q)
		}
		q.refuse(13)
		return true
	}
	newStage(t, Kafka).play(oneByOne(b.handle)).wantPass("send-error")
}

func TestAFailedCommitDoesNotUndoItsPoll(t *testing.T) {
	b := newBroker()
	fails := every(2)
	newStage(t, Kafka).play(oneByOne(func(q *asked) {
		if q.Body.Type == typeCommit && fails() {
			q.refuse(11)
			return
		}
		b.handle(q)
	})).wantPass("commit_offsets-error")
}

func TestEachAnomalyOfALogHasItsNameAndItsSmallestExample(t *testing.T) {
	for _, c := range []struct {
		wanted
		plant func(b *broker)
	}{
		{wanted{"inconsistent-offsets", 2, false, "the nodes must agree on each offset"}, func(b *broker) {
			own := map[int]*broker{1: newBroker(), 2: newBroker()}
			b.send = func(q *asked) bool { return q.answerOffset(own[q.node].add(q)) }
		}},
		{wanted{"duplicate", 2, false, "append a message once"}, func(b *broker) {
			retries := every(50)
			b.send = func(q *asked) bool {
				if retries() {
					b.add(q)
				}
				return false
			}
		}},
		{wanted{"lost-write", 2, false, "no poll returned the acknowledged offset 10 of key"}, func(b *broker) {
			b.poll = func(_ *asked, _ string, entries []logEntry) []logEntry {
				return slices.DeleteFunc(entries, func(e logEntry) bool { return e[0] == 10 })
			}
		}},
		{wanted{"unseen", 1, false, "offset 40 of key"}, func(b *broker) {
			b.poll = func(_ *asked, _ string, entries []logEntry) []logEntry {
				return slices.DeleteFunc(entries, func(e logEntry) bool { return e[0] == 40 })
			}
		}},
		{wanted{"poll-skip", 3, false, "in its next poll"}, func(b *broker) {
			b.poll = func(q *asked, key string, entries []logEntry) []logEntry {
				if q.node == 2 && q.Body.Offsets[key] == 11 && len(entries) > 0 {
					entries = entries[1:]
				}
				return firstEntries(1, entries)
			}
		}},
		{wanted{"int-poll-skip", 2, false, "in the same answer the offset 14, which skips 12"}, func(b *broker) {
			b.poll = func(q *asked, _ string, entries []logEntry) []logEntry {
				if q.node == 2 && len(entries) > 2 && entries[0][0] == 10 {
					return slices.Delete(entries, 1, 2)
				}
				return entries
			}
		}},
		{wanted{"nonmonotonic-poll", 2, false, "none below the requested offset"}, func(b *broker) {
			b.poll = func(_ *asked, key string, _ []logEntry) []logEntry { return b.logs[key] }
		}},
		{wanted{"int-nonmonotonic-poll", 1, false, "sorted by offset"}, func(b *broker) {
			b.poll = func(_ *asked, _ string, entries []logEntry) []logEntry {
				if len(entries) == 0 {
					return nil
				}
				return slices.Insert(entries, 0, entries[0])
			}
		}},
		{wanted{"nonmonotonic-send", 2, false, "and then the lower offset"}, func(b *broker) {
			b.send = func(q *asked) bool { return q.answerOffset(int64(100 - q.Body.Msg)) }
		}},
		{wanted{"G1a", 2, false, "whose send got the definite error 14"}, func(b *broker) {
			fails := every(50)
			b.send = func(q *asked) bool {
				if !fails() {
					return false
				}
				b.add(q)
				q.refuse(codeAbort)
				return true
			}
		}},
		{wanted{"invented", 1, false, "pairs [offset, message] in that order"}, func(b *broker) {
			b.poll = func(_ *asked, _ string, entries []logEntry) []logEntry { return append(entries, logEntry{1000, 0}) }
		}},
	} {
		t.Run(c.anomaly, func(t *testing.T) {
			b := newBroker()
			c.plant(b)
			s := newStage(t, Kafka).play(oneByOne(b.handle))
			e := s.wantAnomaly(c.wanted)
			if c.anomaly != "inconsistent-offsets" {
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
func withUnpolledMessages(t *testing.T) (*stage, *broker) {
	b := newBroker()
	b.poll = func(*asked, string, []logEntry) []logEntry { return nil }
	return newStage(t, Kafka).load(100, oneByOne(b.handle)), b
}

func answerFlat(q *asked) { q.answer("msgs", []byte(`{"9":[1,2]}`)) }

func TestFinalPollsThatAllFailAreTheCauseAndNoMessageIsUnseen(t *testing.T) {
	for cause, p := range map[string]program{
		"did not answer a request of type poll within 5s, so the result is unknown: it may be in a deadlock": func([]*asked) {},
		"answered poll with the malformed": oneByOne(answerFlat),
	} {
		s, _ := withUnpolledMessages(t)
		s.conclude(p).wantViolation("cannot be judged, since all its final polls have failed; it " + cause)
		if r := s.Report(); r.Wrong > 0 {
			t.Errorf("%+v", r.Examples)
		}
	}
}

func TestUnseenMessagesNameTheFinalPollsThatFailed(t *testing.T) {
	for why, fail := range map[string]func(*asked){
		"if the node is only slow":         func(*asked) {},
		"answered poll with the malformed": answerFlat,
	} {
		s, b := withUnpolledMessages(t)
		answered := map[int]bool{}
		s.conclude(oneByOne(func(q *asked) {
			if answered[q.node] {
				fail(q)
				return
			}
			answered[q.node] = true
			b.handle(q)
		})).wantAnomaly(wanted{"unseen", 1, false, why})
	}
}

func TestLogsThatNeverReplicateAreToldSo(t *testing.T) {
	own := map[int]*broker{1: newBroker(), 2: newBroker()}
	for node, b := range own {
		b.send = func(q *asked) bool {
			offset := int64(2*len(b.logs[q.Body.Key]) + node)
			b.logs[q.Body.Key] = append(b.logs[q.Body.Key], logEntry{offset, int64(q.Body.Msg)})
			return q.answerOffset(offset)
		}
	}
	r := newStage(t, Kafka).play(oneByOne(func(q *asked) { own[q.node].handle(q) })).Report()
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
	b := newBroker()
	p := oneByOne(func(q *asked) {
		if len(q.Body.Offsets) <= rereadKeys {
			b.handle(q)
		}
	})
	s := newStage(t, Kafka).load(2500, p)
	b.poll = func(*asked, string, []logEntry) []logEntry { return nil }
	s.load(50, p) // No client polls these last messages.
	b.poll = nil
	s.conclude(p).wantPass()
	if len(b.logs) <= rereadKeys {
		t.Errorf("there are only %d keys", len(b.logs))
	}
}

func TestWrongCommitsAreOnlyNoted(t *testing.T) {
	for kind, list := range map[string]func(keys []string) string{
		"commit-lost":  func([]string) string { return `{}` },
		"commit-ahead": func(keys []string) string { return `{"` + strings.Join(keys, `":1000,"`) + `":1000}` },
	} {
		b := newBroker()
		p := oneByOne(func(q *asked) {
			if q.Body.Type == typeListCommits {
				q.answer("offsets", []byte(list(q.Body.Keys)))
				return
			}
			b.handle(q)
		})
		newStage(t, Kafka).load(2000, p).conclude(p).wantPass(kind)
	}
}

func TestALogKeepsABoundedRecordOfAFloodOfOffsets(t *testing.T) {
	b := newBroker()
	offset := int64(100)
	b.poll = func(_ *asked, _ string, entries []logEntry) []logEntry {
		for range min(len(b.logs), 50) {
			offset += 2
			entries = append(entries, logEntry{offset, 1})
		}
		return entries
	}
	s := newStage(t, Kafka).play(oneByOne(b.handle))
	for _, log := range s.driver.(*kafka).logs {
		if len(log.sightings) > maxSightings || len(log.jumps) > 2*maxSightings*maxSightings {
			t.Fatalf("key %s has %d sightings and %d jumps", log.key, len(log.sightings), len(log.jumps))
		}
	}
	if s.Report().Wrong == 0 {
		t.Error("the run passes")
	}
}

func TestOffsetsMayBeAsLargeAsTimestamps(t *testing.T) {
	for text, want := range map[string]int64{"1700000000000000001": 1700000000000000001, "3.0": 3, "1e3": 1000, "0": 0} {
		if got, ok := offsetOf([]byte(text)); !ok || got != want {
			t.Errorf("%s is %d, %v", text, got, ok)
		}
	}
}
