package nemesis_test

import (
	"bufio"
	"context"
	"encoding/json"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"
)

// A stream is a reader that uses HTTP. It stores each message together with its position, so it must get each exactly once.
// When its connection breaks, it moves to the next peer.
type stream struct {
	*workspace
	peers  func() []*peer
	events bool   // it reads server-sent events with a filter, and not all messages as JSON lines
	end    func() // ends the session, and waits for that

	mu       sync.Mutex
	seen     reading
	position string
}

func (s *stream) resume(at *peer) {
	s.t.Helper()
	before := s.openedCount()
	ctx, cancel := context.WithCancel(context.Background())
	var session sync.WaitGroup
	session.Go(func() {
		for i := slices.Index(s.peers(), at); ctx.Err() == nil; i++ {
			peers := s.peers()
			s.follow(ctx, peers[i%len(peers)])
			time.Sleep(retryAfter)
		}
	})
	s.end = func() {
		cancel()
		session.Wait()
	}
	s.t.Cleanup(s.end)
	s.await(s.reading().Reader+" has a stream", func() bool { return s.openedCount() > before })
}

func (s *stream) kill() { s.end() }

func (s *stream) reading() reading {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.seen
}

func (s *stream) openedCount() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.seen.Visits)
}

// follow reads one response until it breaks.
func (s *stream) follow(ctx context.Context, at *peer) {
	request, err := s.request(ctx, at)
	if err != nil {
		s.t.Error(err)
		return
	}
	response, err := client.Do(request)
	if err != nil {
		return
	}
	defer func() { _ = response.Body.Close() }()
	if response.StatusCode != http.StatusOK {
		_ = at.refusal(response) // the next peer is tried
		return
	}
	s.store(response.Header.Get("Last-Event-ID"), "")
	s.mu.Lock()
	s.seen.Visits = append(s.seen.Visits, visit{at.machine, s.now()})
	s.mu.Unlock()
	if s.events {
		s.readEvents(bufio.NewReader(response.Body))
	} else {
		s.readLines(bufio.NewReader(response.Body))
	}
}

func (s *stream) request(ctx context.Context, at *peer) (*http.Request, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	path := "/messages"
	query := url.Values{}
	header := http.Header{}
	if s.events {
		path = "/subscribe"
		header.Set("Accept", "text/event-stream")
		for _, writer := range s.seen.Writers {
			query.Add("topic", topicOf(writer))
		}
	}
	switch {
	case s.position == "":
	case s.events:
		header.Set("Last-Event-ID", s.position)
	default:
		query.Set("after", s.position)
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, at.url(path+"?"+query.Encode()), nil)
	if err == nil {
		request.Header = header
	}
	return request, err
}

func (s *stream) readLines(body *bufio.Reader) {
	for {
		line, err := body.ReadString('\n')
		if err != nil {
			return
		}
		var message struct{ Position string }
		_ = json.Unmarshal([]byte(withoutPadding(line)), &message) // store keeps a bad line for the checker
		s.store(message.Position, line)
	}
}

// readEvents acts as an EventSource does: an event counts when its empty line has come.
func (s *stream) readEvents(body *bufio.Reader) {
	var id, data string
	for {
		line, err := body.ReadString('\n')
		if err != nil {
			return
		}
		switch field, value, _ := strings.Cut(line, ": "); field {
		case "id":
			id = strings.TrimSpace(value)
		case "data":
			data = value
		case "\n":
			s.store(id, data)
			data = ""
		}
	}
}

// store is the reader's transaction. The position or the line may be empty.
func (s *stream) store(position, line string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if position != "" {
		s.position = position
	}
	s.seen.Got = append(s.seen.Got, parseLines(line, 0)...)
}
