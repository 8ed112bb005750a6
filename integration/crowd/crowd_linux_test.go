// Package crowd fills a peer to the limits that the manual states for 256 MiB of memory, restarts it,
// and lets all kinds of clients return at once. Fast clients of each kind must then get complete
// results while the slow ones are still at work.
//
//	127.0.0.1   the peer, and the fast, slow and silent clients
//	127.0.0.2   the clients that vanish, by a firewall rule
package crowd

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"hearsay/internal/core/mqtt/packet"
	"hearsay/internal/nightly"
	"hearsay/internal/testkit"
)

const (
	memoryCap = 256 << 20

	// The values and the sessions together nearly reach both 100,000 topics and 64 MiB.
	valueCount = 98_000
	valueBytes = 330
	sessions   = 200
	// changedValues get a new value while the clients are reading the old ones.
	changedValues = 2000

	probeEvery   = 250 * time.Millisecond
	healthWithin = time.Second
	// busyHealthWithin applies instead while other programs use the processors.
	busyHealthWithin = 30 * time.Second
	// vanishedWithin is the manual's two minutes, and time for the checks.
	vanishedWithin = 135 * time.Second
)

func TestAFullPeerServesACrowdWithinItsMemory(t *testing.T) {
	nightly.Only(t)
	testkit.NeedTool(t, "nft", "nftables")
	if !testkit.Isolate(t) {
		return
	}
	run(t, "ip", "link", "set", "lo", "up", "mtu", "1500")
	p := newPeer(t)
	p.start()
	fill(t)
	p.stop()
	t.Logf("While it was filled: %v", p.peak())
	p.start()
	defer func() {
		t.Logf("With the crowd: %v", p.peak())
		if p.peak().total > memoryCap {
			t.Errorf("the peer has exceeded %d MiB", memoryCap>>20)
		}
	}()

	c := &crowd{t: t, socket: p.socket, hurry: make(chan struct{})}
	defer c.leave()
	c.returnAtOnce()
	var checks sync.WaitGroup
	stop := make(chan struct{})
	checks.Go(func() { probeHealth(t, p, stop) })
	checks.Go(func() { sendAndRead(t, stop) })
	defer checks.Wait()
	defer close(stop)

	c.connecting.Wait()
	importValues(t, changedValues, "new")
	var errands sync.WaitGroup
	enough := make(chan struct{})
	errands.Go(func() { c.runErrands(enough) })
	endErrands := sync.OnceFunc(func() {
		close(enough)
		errands.Wait()
	})
	defer endErrands()
	run(t, "nft", "add table ip cable; add chain ip cable in { type filter hook input priority 0; }; "+
		"add rule ip cable in ip daddr 127.0.0.2 drop; add rule ip cable in ip saddr 127.0.0.2 drop")
	cut := time.Now()
	for p.connectionsTo(vanishing) > 0 && time.Since(cut) < vanishedWithin {
		time.Sleep(time.Second)
	}
	t.Logf("The vanished clients were gone after %v.", time.Since(cut).Round(time.Second))
	if left := p.connectionsTo(vanishing); left > 0 {
		t.Errorf("%d vanished clients are still connected", left)
	}
	if names := call(t, "GET", "/presence?name=tablet", nil); bytes.Contains(names, []byte("tablet")) {
		t.Errorf("the name of a vanished client is still announced: %s", names)
	}
	endErrands()
	c.finish()
	t.Logf("Uploads were refused %d times.", c.refusals.Load())
}

// fill creates the sessions, which then miss all that follows: the values, and a picture of 4 MiB.
func fill(t *testing.T) {
	for i := range sessions {
		d, err := dialMQTT(staying, fmt.Sprint("session-", i), true)
		must(t, err)
		must(t, d.subscribe("v/#", 1))
		must(t, d.await(packet.Suback))
		d.disconnect()
	}
	worker, err := dialMQTT(staying, workerID, true)
	must(t, err)
	must(t, worker.subscribe("worker/job", 1))
	must(t, worker.await(packet.Suback))
	worker.disconnect()
	camera, err := dialMQTT(staying, "camera", false)
	must(t, err)
	must(t, camera.publish("picture", picture, true))
	_ = camera.Close()
	importValues(t, valueCount, "old")
	var status struct{ Values struct{ Count, Bytes int } }
	must(t, json.Unmarshal(call(t, "GET", "/status", nil), &status))
	t.Logf("The table has %d values in %d MiB.", status.Values.Count, status.Values.Bytes>>20)
	if status.Values.Bytes < 60<<20 {
		t.Fatal("the table is not full")
	}
}

// importValues sets count values, which are spread over all topics.
func importValues(t *testing.T, count int, text string) {
	var lines bytes.Buffer
	padding := strings.Repeat(".", valueBytes-len(text))
	for i := range count {
		topic := i * (valueCount / count)
		fmt.Fprintf(&lines, `{"topic":"v/%d/%d","text":"%s%s","kept":true}`+"\n", topic/100, topic%100, text, padding)
	}
	call(t, "POST", "/import", &lines)
}

// returnAtOnce starts 1,000 MQTT clients, 300 HTTP clients and 2,900 silent connections.
func (c *crowd) returnAtOnce() {
	// The silent ones come first, or this busy process could make a caller the oldest of them.
	c.start(2100, c.silent(apiAddr))
	c.start(500, c.silent(mqttAddr))
	c.start(300, c.silent(metricsAddr))
	c.start(12, c.slowViewer)
	c.connecting.Wait()

	c.start(2, c.fastPanel)
	c.start(1, c.fastStream)
	c.start(2, c.fastList)

	c.start(sessions, c.panel(panel{name: "session", persistent: true, pause: time.Second}))
	c.start(200, c.panel(panel{name: "slow", filter: "v/#", qos: 1, pause: 200 * time.Millisecond}))
	c.start(200, c.panel(panel{name: "stalled", filter: "v/#"}))
	c.start(100, c.panel(panel{name: "viewer", filter: "picture", qos: 1}))
	c.start(242, c.panel(panel{name: "device", filter: "v/7/#", qos: 1, pause: time.Millisecond}))
	c.start(30, c.panel(panel{name: "vanishing", filter: "v/#", qos: 1, pause: time.Second, from: vanishing}))
	c.start(6, c.camera)
	c.start(8, c.slowCamera)

	const current = "GET /subscribe?topic=v/%23&current=true"
	c.start(60, c.pausedReader(staying, current))
	c.start(100, c.pausedReader(onSocket, current))
	c.start(40, c.pausedReader(staying, "GET /values?topic=v/%23"))
	c.start(30, c.batchSender)
	c.start(30, c.slowBatchSender)
	c.start(10, c.pausedReader(staying, "GET /metrics"))
	c.start(20, c.pausedReader(vanishing, "GET /subscribe?topic=news&keepalive=true"))
	c.start(1, c.pausedReader(vanishing, "GET /subscribe?topic=news&consumer_group=workers"))
	c.start(1, c.pausedReader(vanishing, "POST /presence?name=tablet"))
	c.start(8, c.scraper)
}

// probeHealth asks for /healthz on a new connection, as a probe does.
func probeHealth(t *testing.T, p *peer, stop <-chan struct{}) {
	var slowest time.Duration
	excused := 0
	repeat(t, stop, probeEvery, func() error {
		began := time.Now()
		othersBefore := p.othersTime()
		_, err := request("GET", apiAddr, "/healthz", nil)
		took := time.Since(began)
		slowest = max(slowest, took)
		busy := p.othersTime()-othersBefore > took/4
		switch {
		case took <= healthWithin:
		case busy && took <= busyHealthWithin:
			excused++
		default:
			t.Errorf("at %s, /healthz has taken %v", began.Format(time.TimeOnly), took)
		}
		return err
	})
	t.Logf("The slowest /healthz took %v, and %d were late while other programs used the processors.", slowest.Round(time.Millisecond), excused)
}

// sendAndRead is an ordinary sender and reader.
func sendAndRead(t *testing.T, stop <-chan struct{}) {
	resp, err := client.Get("http://" + apiAddr + "/subscribe?topic=news")
	if err != nil || resp.StatusCode != http.StatusOK {
		t.Errorf("the ordinary reader is refused: %v, %v", resp, err)
		return
	}
	defer func() { _ = resp.Body.Close() }()
	lines := json.NewDecoder(resp.Body)
	var slowest time.Duration
	count := 0
	repeat(t, stop, probeEvery, func() error {
		count++
		began := time.Now()
		if _, err := request("POST", apiAddr, "/publish?topic=news", strings.NewReader(fmt.Sprint(count))); err != nil {
			return err
		}
		var got message
		if err := lines.Decode(&got); err != nil || got.Text != fmt.Sprint(count) {
			return fmt.Errorf("the ordinary reader got %q for message %d: %v", got.Text, count, err)
		}
		slowest = max(slowest, time.Since(began))
		return nil
	})
	t.Logf("The slowest of %d ordinary messages took %v.", count, slowest.Round(time.Millisecond))
}

func repeat(t *testing.T, stop <-chan struct{}, pause time.Duration, do func() error) {
	for {
		if err := do(); err != nil {
			t.Error(err)
			return
		}
		select {
		case <-stop:
			return
		case <-time.After(pause):
		}
	}
}

var client = http.Client{Timeout: patience, Transport: &http.Transport{DisableKeepAlives: true}}

func request(method, addr, path string, body io.Reader) ([]byte, error) {
	r, err := http.NewRequest(method, "http://"+addr+path, body)
	if err != nil {
		return nil, err
	}
	resp, err := client.Do(r)
	if err != nil {
		return nil, err
	}
	defer func() { _ = resp.Body.Close() }()
	answer, err := io.ReadAll(resp.Body)
	if err == nil && resp.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s %s: %s: %s", method, path, resp.Status, answer)
	}
	return answer, err
}

func call(t *testing.T, method, path string, body io.Reader) []byte {
	t.Helper()
	answer, err := request(method, apiAddr, path, body)
	must(t, err)
	return answer
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
