//go:build unix

package compat_test

import (
	"context"
	"fmt"
	"reflect"
	"testing"

	"hearsay/internal/testkit"
	"hearsay/peer/api"
	"hearsay/peer/node"
)

// folderOpensWhole has a peer of one release fill a data folder, in a run that stops and in one that is killed. Today's
// peer must then have the same messages and values, and know the senders' ids.
func folderOpensWhole(t *testing.T, writer, reader build) {
	m := newLoneMachine(t)
	binary := make([]byte, 60_000)
	for i := range binary {
		binary[i] = byte(i)
	}
	var posts []node.Post
	var ids []string
	want := values{}
	fill := func(run string) {
		for i := range 10 {
			for kind, post := range []node.Post{
				{Text: fmt.Append(nil, "plain ", i, " of the ", run, " run")},
				{Topic: "prices/eu", Headers: []node.Header{{Key: "unit", Value: "EUR"}, {Key: "unit", Value: "€"}}, Text: []byte("42")},
				{Topic: "firm ware", Text: binary},
			} {
				post.Key = fmt.Sprint(run, "-", i, "-", kind)
				posts = append(posts, post)
				ids = append(ids, m.post(t, post))
			}
		}
		want.set(t, m, "only/"+run, run)
		want.set(t, m, "changed", run)
	}
	m.start(t, writer.peer)
	fill("first")
	want.set(t, m, "deleted", "in the next run")
	m.stop(t)
	m.start(t, writer.peer)
	fill("second")
	want.set(t, m, "deleted", "")
	written := m.history(t, len(posts))
	must(t, m.process.Process.Kill())
	_ = m.process.Wait() // with an error, since it was killed

	output(t, reader.peer, "data", "check", m.dataFolder()) // it exits with 1 for damage
	m.start(t, reader.peer)
	want.await(t, m)
	for i, got := range m.history(t, len(posts)) {
		if got.ID != ids[i] || !reflect.DeepEqual(content(got), content(written[i])) {
			t.Fatalf("message %s is\n%.500s\nand was\n%.500s", ids[i], fmt.Sprintf("%+v", content(got)), fmt.Sprintf("%+v", content(written[i])))
		}
	}
	for i, post := range posts {
		if id := m.post(t, post); id != ids[i] {
			t.Fatalf("a retry of %s makes the message %s, and it was %s", post.Key, id, ids[i])
		}
	}
}

// content leaves out what depends on the run of the peer that shows a message.
func content(m api.Message) api.Message {
	m.Position = ""
	m.Time = ""
	m.Hops = 0
	m.Traceparent = "" // release 0.3.0 has no such field
	m.Key = ""         // nor has 0.5.0 this one
	m.Late = false     // nor has 0.6.0 this one
	return m
}

// commandsSetAndGetValues runs the commands of one release against a peer of the other, which they find by its socket.
func commandsSetAndGetValues(t *testing.T, commands, peer build) {
	t.Setenv("XDG_RUNTIME_DIR", t.TempDir())
	t.Setenv("TMPDIR", t.TempDir())
	m := newLoneMachine(t)
	m.start(t, peer.peer)
	values{}.await(t, m)
	testkit.Succeeds(t, patience, "the command finds the peer", func() error { return command(commands.peer, "health").Run() })
	output(t, commands.peer, "send", "--topic", "door", "--keep", "open")
	values{"door": "open"}.await(t, m)
	if got := output(t, commands.peer, "get", "--raw", "door"); string(got) != "open" {
		t.Errorf("get prints %q", got)
	}
	if got := output(t, commands.peer, "listen", "--topic", "door", "--current", "--count", "1"); string(got) != "lone [door]: open\n" {
		t.Errorf("listen prints %q", got)
	}
}

// newLoneMachine returns a machine whose peer looks for no other. Its log is small, so a run fills several segments.
func newLoneMachine(t *testing.T) *machine {
	m := newMachine(t, "lone", "none", "")
	m.flags = append(m.flags, "--data", m.dataFolder(), "--retain-bytes", "4MiB")
	return m
}

// post waits until the peer is ready, publishes there, and returns the message's ID.
func (m *machine) post(t *testing.T, post node.Post) string {
	t.Helper()
	m.awaitAnswer(t)
	published, err := m.client.Post(t.Context(), post, "")
	must(t, err)
	return published.ID
}

// history returns the peer's oldest messages that are not values. None may be missing before one of them.
func (m *machine) history(t *testing.T, count int) (messages []api.Message) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	feed, err := m.client.Subscribe(ctx, node.ListenOptions{History: true})
	must(t, err)
	defer feed.Close()
	for len(messages) < count {
		line, err := feed.Next()
		if err != nil || line.Missed > 0 {
			t.Fatalf("the history of %s has %d of %d messages, and %d are missed (%v)", m.name, len(messages), count, line.Missed, err)
		}
		if line.ID != "" && !line.Kept {
			messages = append(messages, line.Message)
		}
	}
	return messages
}
