package maelstrom

import (
	"testing"
	"time"

	"hearsay/lab/fleet"
	"hearsay/lab/internal/linear"
)

// runUntilProgress runs clients for 3 s, with a fault after 2 s. From that fault on the store is out of order for a time, in which
// it answers with outage. The machine stalls the lab for a part of that time.
func runUntilProgress(t *testing.T, outage kvServer, lasts, stall time.Duration) *rig {
	r := runningFor(t, LinKV)
	r.StopPolling()
	r.RequireProgress(30 * time.Second)
	r.StartClients(10*time.Millisecond, 3*time.Second, 2)
	faultAt := r.Now().Add(2 * time.Second)
	correct := correctKV()
	for r.Busy() {
		r.pass(50 * time.Millisecond)
		if r.Now().Equal(faultAt) {
			r.Do(fleet.Of(fleet.Heal))
			r.Stalled(stall)
		}
		r.Poll()
		serve := correct
		if since := r.Now().Sub(faultAt); since >= 0 && since < lasts {
			serve = outage
		}
		for node := 1; node <= 3; node++ {
			lines := r.input[node]
			r.input[node] = nil
			for _, line := range lines {
				r.serveKV(node, line, serve)
			}
		}
	}
	r.Conclude()
	return r
}

func noLeader(*rig, int, labBody) string { return `"type":"error","code":11` }

func TestAStoreMayTakeLongToWorkAgain(t *testing.T) {
	r := runUntilProgress(t, noLeader, 20*time.Second, 0)
	r.wantProblems("unavailable-error")
	if elapsed := r.Report().ElapsedMS; elapsed < 21_000 || elapsed > 26_000 {
		t.Errorf("the clients must stop soon after the first write, but worked for %v ms", elapsed)
	}
	runUntilProgress(t, noLeader, 45*time.Second, 20*time.Second).wantProblems("unavailable-error")
}

func TestAStoreThatNeverWorksAgainMakesNoProgress(t *testing.T) {
	for name, c := range map[string]struct {
		outage kvServer
		text   string
	}{
		"no leader": {noLeader, "acknowledged no write or cas within 30s after the last fault"},
		"only reads": {func(r *rig, node int, q labBody) string {
			if q.Type == typeRead {
				return `"type":"read_ok","value":1`
			}
			return noLeader(r, node, q)
		}, "an election that never ends"},
		"a deadlock at one node": {func(r *rig, node int, q labBody) string {
			if node == 2 {
				return ""
			}
			return noLeader(r, node, q)
		}, "n1 acknowledged no write"},
	} {
		r := runUntilProgress(t, c.outage, time.Hour, 0)
		r.wantText(KindNoProgress, c.text)
		if e := r.Report().Examples; len(e) != 1 || e[0].Anomaly != KindNoProgress || !e[0].BeyondMaelstrom {
			t.Errorf("%s: %+v", name, e)
		}
	}
}

func TestAStoreThatDiesBeforeItsFirstCASSucceedsIsReportedAsDead(t *testing.T) {
	r := runningFor(t, LinKV)
	r.RequireProgress(time.Second)
	op := r.begin(r.firstSession(r.nodes[0]))
	r.call(op, (&registerOp{kind: linear.CAS}).request(0))
	r.serveKV(1, r.input[1][len(r.input[1])-1], correctKV())
	r.pass(2 * time.Second)
	r.Conclude()
	r.wantProblems(KindNoProgress)
}
