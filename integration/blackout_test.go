package integration_test

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"hearsay/internal/nightly"
	"hearsay/peer/api"
	"hearsay/peer/node"
)

// compose.yaml with peer/deploy/data.yaml. All six containers are killed under traffic, and return in another order.
//
//	a sender ─► peer-N ─┬─► a reader that follows, and resumes after the blackout      N = 1 … 6
//	               │    └─► a reader that has its position from before, and reads only after it
//	          /data/peer-N
//
// A kill leaves the page cache intact, so this says nothing about syncing. The test with file system images does.
func TestComposeBlackout(t *testing.T) {
	nightly.Only(t)
	t.Parallel()
	const each = 50 // messages of a sender before the blackout, at least, and after it
	project := "hearsay-compose-" + run + "-blackout"
	override := filepath.Join(t.TempDir(), "override.yaml")
	must(t, "write the override", os.WriteFile(override, []byte(`services:
  peer: {ports: ["127.0.0.1::7070"], environment: {OTEL_EXPORTER_OTLP_ENDPOINT: ""}}
`), 0o644))
	c, compose := composeProject(t, project, "compose.yaml", "peer/deploy/data.yaml", override)
	do := func(args ...string) { c.must(t, "docker", append(slices.Clone(compose), args...)...) }
	up := func(peers int) []replica {
		do("up", "--detach", "--no-build", "--no-deps", "--scale", fmt.Sprint("peer=", peers), "peer")
		return awaitReplicas(t, project, peers)
	}

	var senders []*countingSender
	var following, late []*countingReader
	var ids []string
	for _, r := range up(6) {
		client := clientOf(t, r.id)
		ids = append(ids, r.id)
		senders = append(senders, &countingSender{topic: "count/" + r.status.Name, client: client})
		following = append(following, newCountingReader(t, client))
		late = append(late, newCountingReader(t, client))
	}
	var traffic sync.WaitGroup
	for i, s := range senders {
		traffic.Go(func() { s.sendUntilItFails(t.Context()) })
		traffic.Go(func() { _ = following[i].read(t.Context(), s.client, nil) }) // the kill ends it
	}
	eventually(t, 4*patience, "all senders are under way", func() error {
		for _, s := range senders {
			if n := s.acknowledged.Load(); n < each {
				return fmt.Errorf("%s is at %d", s.topic, n)
			}
		}
		return nil
	})
	c.must(t, "docker", append([]string{"kill"}, ids...)...)
	traffic.Wait()

	// Each repeats the message whose fate it does not know, with the same id. The first does so while it is alone.
	kept := map[string]int64{}
	for _, i := range []int{4, 1, 5, 0, 3, 2} {
		c.must(t, "docker", "start", ids[i])
		s := senders[i]
		s.client = clientOf(t, ids[i])
		kept["kept/"+s.topic] = s.acknowledged.Load()
		eventually(t, 2*patience, s.topic+" is acknowledged again", func() error { return s.send(t.Context()) })
	}
	last := map[string]int64{}
	for _, s := range senders {
		for range each {
			must(t, "send after the blackout", s.send(t.Context()))
		}
		last[s.topic] = s.acknowledged.Load()
	}
	ctx, cancel := context.WithTimeout(t.Context(), 4*patience)
	defer cancel()
	for i, s := range senders {
		must(t, fmt.Sprint("the reader that follows peer-", i+1), following[i].read(ctx, s.client, last))
		must(t, fmt.Sprint("the late reader of peer-", i+1), late[i].read(ctx, s.client, last))
		awaitValues(t, s.client, kept)
	}

	// The folders outlive the containers, too. One peer alone has all values.
	do("down")
	awaitValues(t, clientOf(t, up(1)[0].id), kept)
}

// clientOf returns a client of the API that a container publishes, whose port changes with each start.
func clientOf(t *testing.T, id string) *api.Client {
	t.Helper()
	return api.NewClient(strings.TrimSpace(command{}.must(t, "docker", "port", id, "7070")))
}

// countingSender sends 1, 2, 3 and so on to its topic.
type countingSender struct {
	topic        string
	client       *api.Client
	acknowledged atomic.Int64
}

func (s *countingSender) send(ctx context.Context) error {
	text := fmt.Sprint(s.acknowledged.Load() + 1)
	_, err := s.client.Post(ctx, node.Post{Topic: s.topic, Key: text, Text: []byte(text)}, "")
	if err == nil {
		s.acknowledged.Add(1)
	}
	return err
}

// sendUntilItFails makes each number a kept value too, before it sends it.
func (s *countingSender) sendUntilItFails(ctx context.Context) {
	for {
		value := node.Post{Topic: "kept/" + s.topic, Keep: true, Text: fmt.Append(nil, s.acknowledged.Load()+1)}
		if _, err := s.client.Post(ctx, value, ""); err != nil || s.send(ctx) != nil {
			return
		}
	}
}

// countingReader wants each number of each topic once, and those of one run of a peer in order, over all its connections.
type countingReader struct {
	position string
	got      map[string]int64 // how many, by topic
	seen     map[string]bool  // by topic and number
	last     map[string]int   // by run
	wrong    error
}

// newCountingReader takes its position now.
func newCountingReader(t *testing.T, client *api.Client) *countingReader {
	t.Helper()
	feed, err := client.Subscribe(t.Context(), node.ListenOptions{})
	must(t, "subscribe", err)
	defer feed.Close()
	return &countingReader{position: feed.Start, got: map[string]int64{}, seen: map[string]bool{}, last: map[string]int{}}
}

// read resumes, and reads until it has so many of each topic. Without any it reads until the stream ends.
func (r *countingReader) read(ctx context.Context, client *api.Client, want map[string]int64) error {
	feed, err := client.Subscribe(ctx, node.ListenOptions{Topics: []string{"count/+"}, Position: r.position})
	if err != nil {
		return err
	}
	defer feed.Close()
	for r.wrong == nil && (want == nil || !maps.Equal(r.got, want)) {
		line, err := feed.Next()
		if err != nil {
			return fmt.Errorf("it has %v of %v: %w", r.got, want, err)
		}
		r.take(&line)
	}
	return r.wrong
}

// take allows a gap: after a blackout a peer may not be able to rule out a loss, but the numbers show whether there is one.
func (r *countingReader) take(line *api.Line) {
	if line.Missed > 0 {
		r.wrong = fmt.Errorf("it has %v, and is told that it has missed %d", r.got, line.Missed)
	}
	if line.ID == "" {
		return
	}
	message := line.Topic + " " + line.Text
	number, _ := strconv.Atoi(line.Text) // 0 is out of order
	if r.seen[message] || number <= r.last[line.Origin] {
		r.wrong = fmt.Errorf("%s comes twice, or after %d", message, r.last[line.Origin])
	}
	r.seen[message] = true
	r.last[line.Origin] = number
	r.got[line.Topic]++
	r.position = line.Position
}

// awaitValues waits until each topic has the value that was acknowledged last, or the next, whose fate is unknown.
func awaitValues(t *testing.T, client *api.Client, acknowledged map[string]int64) {
	t.Helper()
	eventually(t, 2*patience, "the kept values are back", func() error {
		values, err := client.Values(t.Context())
		if err != nil {
			return err
		}
		got := map[string]string{}
		for _, v := range values {
			got[v.Topic] = v.Text
		}
		for topic, n := range acknowledged {
			if got[topic] != fmt.Sprint(n) && got[topic] != fmt.Sprint(n+1) {
				return fmt.Errorf("%s is %q, and %d was acknowledged", topic, got[topic], n)
			}
		}
		return nil
	})
}
