package maelstrom

import (
	"strings"
	"testing"

	"hearsay/lab/fleet"
)

func TestAFailedRequestGetsOnlyTheAdviceThatFits(t *testing.T) {
	const addHandler = "no handler for add, add one, or run a challenge"
	endings := map[string]func(*rig){
		"crash":     func(r *rig) { r.Ended(1, "exit status 1", []string{"KeyError"}) },
		"no-add-ok": func(r *rig) { r.timeOut(); r.Conclude() },
	}
	for _, c := range []struct {
		requests []string // to seq-kv
		want     string
	}{
		{nil, addHandler},
		{[]string{`"type":"read"`}, "its read to seq-kv had no msg_id"},
		{[]string{`"type":"read","msg_id":1`}, "seq-kv had just answered it with error 20"},
		{[]string{`"type":"read","msg_id":1`, `"type":"write","msg_id":2`}, ""},
	} {
		for kind, end := range endings {
			r := runningFor(t, GCounter)
			r.StopPolling()
			r.request(1, "1")
			for _, request := range c.requests {
				r.say(1, seqKV, request)
			}
			end(r)
			r.wantText(kind, c.want)
			for _, p := range r.Report().Problems {
				for _, advice := range []string{"--workload", addHandler, "msg_id", "error 20"} {
					if strings.Contains(p.Text, advice) && !strings.Contains(c.want, advice) {
						t.Errorf("%v: %s", c.requests, p.Text)
					}
				}
			}
		}
	}
}

func TestALiveLabNamesTheFlagForAnotherWorkload(t *testing.T) {
	r := runningFor(t, GCounter)
	r.SetLive()
	r.lists(1, "")
	r.wantText(kindMalformed, "looks like a node for broadcast", "--workload")
}

func TestAnAnswerWithoutInReplyToIsTheCauseOfItsTimeout(t *testing.T) {
	r := runningFor(t, Echo)
	r.request(1, "hi")
	r.say(1, "c1", `"type":"echo_ok","echo":"hi"`)
	r.timeOut()
	r.Conclude()
	r.wantProblems("no-request no-echo-ok")
	r.wantText("no-echo-ok", "set in_reply_to")
}

func TestAWrongCounterWithoutMessagesSaysSo(t *testing.T) {
	for _, value := range []int{0, 2, 42} {
		r := runningFor(t, GCounter)
		r.add(1, 2, addOK)
		r.add(2, 3, addOK)
		r.finalReads(value, 5, 5)
		r.wantText(KindWrong, "no node has sent any message")
	}
}

func TestAPersonAddsAWholeNumberOrByDefaultOne(t *testing.T) {
	for text, want := range map[string]int{"": 1, "0": 0, "7": 7, "hello": -1, "2.5": -1, "-1": -1} {
		if got, err := deltaOf(text); (err != nil) != (want < 0) || err == nil && got != want {
			t.Errorf("%q: %d, %v", text, got, err)
		}
	}
}

func TestAnAddAfterARestartSaysWhatMayBeLost(t *testing.T) {
	r := runningFor(t, GCounter)
	before := r.added(r.nodes[0], 2)
	r.Do(fleet.Of(fleet.Kill, 1))
	r.Do(fleet.Of(fleet.Start, 1))
	if after := r.added(r.nodes[0], 2); strings.Contains(before, "memory") || !strings.Contains(after, "only in memory") {
		t.Errorf("%s; then %s", before, after)
	}
}
