package nemesis_test

import (
	"bufio"
	"context"
	"encoding/json"
	"net/http"
	"time"
)

// auditEvery is the pause between two replays, each of which can take the processor for seconds.
const auditEvery = time.Second

// wantWholeLog ends the test unless the peer comes to have all that is acknowledged by now.
func (c *cluster) wantWholeLog(p *peer) {
	c.t.Helper()
	c.awaitMesh()
	if found := c.audit(p, checkReplay); len(found) > 0 {
		c.verdict() // for the history. Readers may still be catching up, so its anomalies do not count
		c.report(found)
		c.t.FailNow()
	}
}

// audit replays a peer's log until the check passes or patience ends. It adds the last replay to the history, and returns what
// the check has found in it.
func (c *cluster) audit(p *peer, check func(history, replay) []anomaly) (found []anomaly) {
	c.t.Helper()
	// Peers know a message's time only roughly, so "now" may exclude the newest ones.
	until := c.now()
	time.Sleep(min(concurrentWithin, c.lastAcknowledged()+concurrentWithin-until))
	var last replay
	c.poll(func() bool {
		last = p.replay(until)
		found = check(history{Writes: c.writes(), Vanished: c.vanished}, last)
		if len(found) > 0 {
			time.Sleep(auditEvery)
		}
		return len(found) == 0
	})
	c.replays = append(c.replays, last)
	return found
}

func (c *cluster) lastAcknowledged() (last time.Duration) {
	for _, w := range c.writes() {
		last = max(last, w.Acknowledged)
	}
	return last
}

// replay reads the peer's whole log once. After an error the result has no end.
func (p *peer) replay(until time.Duration) replay {
	r := replay{reading: reading{Reader: "log of " + p.machine, Writers: writersAt(peerNames), Until: until}, Begun: p.now()}
	ctx, cancel := context.WithTimeout(p.t.Context(), patience)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, p.url("/subscribe?history=true&until=now&notices=true&positions=1m"), nil)
	p.must(err)
	response, err := client.Do(request)
	if err != nil {
		return r
	}
	defer func() { _ = response.Body.Close() }()
	if response.StatusCode != http.StatusOK {
		_ = p.refusal(response)
		return r
	}
	for lines := bufio.NewReaderSize(response.Body, 2*paddingBytes); !r.Ended; {
		line, err := lines.ReadString('\n')
		if err != nil {
			break
		}
		r.take(withoutPadding(line))
	}
	return r
}

// take adds a message or a notice. A line that is neither counts as a message, which the checker reports as invented.
func (r *replay) take(line string) {
	var notice struct {
		Text       *string // nil in a notice
		End        bool
		Incomplete string
	}
	if err := json.Unmarshal([]byte(line), &notice); err != nil || notice.Text != nil {
		r.Got = append(r.Got, parseLines(line, 0)...)
		return
	}
	if notice.End {
		r.Ended = true
		r.Incomplete = notice.Incomplete
	}
}
