package nemesis_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"
)

const (
	// writeEvery is the mean time between one writer's messages. The test is about faults, not about load.
	writeEvery = 700 * time.Millisecond
	// firstTimeout is short, so that a writer gives up requests that a paused peer will yet serve. It doubles with each
	// timeout, so a slow machine makes progress too.
	firstTimeout = 500 * time.Millisecond
	lastTimeout  = 16 * time.Second
	retryAfter   = 100 * time.Millisecond
	// After one write in repeatEvery, a writer acts as if the answer to one of its last repeatWithin writes had been lost.
	// A kill alone seldom falls between the sync and the answer.
	repeatEvery  = 3
	repeatWithin = 5
)

// A writer publishes at one peer, since only that peer knows its idempotency keys.
type writer struct {
	peer  *peer
	shape func(*write) // makes a new write one of a value; nil for other writers

	// turn is held by run while it writes, so that the writer moves only between two messages.
	turn  sync.Mutex
	moved int // its writes before this one went to another peer

	mu       sync.Mutex
	writes   []write
	failures int // attempts without an acknowledgement
}

// run writes until stop is closed. It finishes the write that it has begun, unless ctx ends.
func (w *writer) run(ctx context.Context, stop <-chan struct{}, random *rand.Rand) {
	for ctx.Err() == nil {
		w.turn.Lock()
		latest := w.writeNext(ctx)
		if random.IntN(repeatEvery) == 0 {
			w.publish(ctx, max(w.moved, latest-random.IntN(repeatWithin)))
		}
		w.turn.Unlock()
		select {
		case <-stop:
			return
		case <-time.After(time.Duration(random.Int64N(int64(2 * writeEvery)))):
		}
	}
}

// moveTo has the writer use another peer from now on. It reports false, and does nothing, while a write is under way.
func (w *writer) moveTo(p *peer) bool {
	if !w.turn.TryLock() {
		return false
	}
	defer w.turn.Unlock()
	w.peer = p
	w.moved = len(w.history())
	return true
}

// writeNext publishes a new message, and returns its index.
func (w *writer) writeNext(ctx context.Context) int {
	w.mu.Lock()
	i := len(w.writes)
	w.writes = append(w.writes, write{Writer: w.peer.name, Machine: w.peer.machine, Text: fmt.Sprintf("%s-%d", w.peer.name, i), Begun: w.peer.now()})
	if w.shape != nil {
		w.shape(&w.writes[i])
	}
	w.mu.Unlock()
	w.publish(ctx, i)
	return i
}

// publish repeats a write until it is acknowledged, or ctx ends.
func (w *writer) publish(ctx context.Context, i int) {
	w.mu.Lock()
	message := w.writes[i]
	w.mu.Unlock()
	timeout := firstTimeout
	for ctx.Err() == nil {
		id, err := w.attempt(ctx, message, timeout)
		w.record(i, id, err)
		if err == nil {
			return
		}
		if errors.Is(err, context.DeadlineExceeded) {
			timeout = min(2*timeout, lastTimeout)
		}
		time.Sleep(retryAfter)
	}
}

func (w *writer) record(i int, id string, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if err != nil {
		w.writes[i].Failed++
		w.failures++
		return
	}
	if !w.writes[i].acknowledged() {
		w.writes[i].Acknowledged = w.peer.now()
	}
	w.writes[i].IDs = append(w.writes[i].IDs, id)
}

// attempt makes one request, and returns the message's ID.
func (w *writer) attempt(ctx context.Context, message write, timeout time.Duration) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	url := w.peer.url("/publish?topic=" + topicOf(message.Writer))
	if message.Topic != "" {
		url = w.peer.url("/publish?keep=true&topic=" + message.Topic)
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, url, strings.NewReader(message.payload()))
	if err != nil {
		return "", err
	}
	request.Header.Set("Idempotency-Key", message.Text)
	response, err := client.Do(request)
	if err != nil {
		return "", err
	}
	defer func() { _ = response.Body.Close() }()
	if response.StatusCode != http.StatusOK {
		return "", w.peer.refusal(response)
	}
	var answer struct{ ID string }
	err = json.NewDecoder(response.Body).Decode(&answer)
	return answer.ID, err
}

// refusal returns the error of an answer. All requests are valid, so an answer that blames one fails the test.
func (p *peer) refusal(response *http.Response) error {
	body, _ := io.ReadAll(response.Body)
	err := fmt.Errorf("peer %s answers %s to %s: %s", p.name, response.Status, response.Request.URL.Path, body)
	// A pause can outlast the time that the peer gives a body.
	if response.StatusCode < http.StatusInternalServerError && response.StatusCode != http.StatusRequestTimeout {
		p.t.Error(err)
	}
	return err
}

func topicOf(writer string) string { return "events/" + writer }

func (w *writer) history() []write {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.writes)
}

func (w *writer) failureCount() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.failures
}
