package node_test

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"hearsay/internal/nightly"
	"hearsay/peer/node"
)

// A program that starts a node, publishes and closes it at once has told the whole mesh.
func TestPublishThenClose(t *testing.T) {
	nightly.Long(t)
	first := start(t, "first")
	mesh := []*node.Node{first, start(t, "second", first), start(t, "third", first)}
	var heard []*reader
	for _, n := range mesh {
		waitFor(t, "one mesh", func() bool { return len(status(t, n).Links) == 2 })
		heard = append(heard, read(n))
	}
	for i := range 20 {
		name := fmt.Sprintf("visitor-%d", i)
		visitor := start(t, name, mesh[i%3])
		publish(t, visitor, name+"-1")
		if err := visitor.Close(); err != nil {
			t.Fatal(err)
		}
		for _, r := range heard {
			r.want(t, name, 1, 1)
		}
	}
}

// If there is nobody to tell, Close says how much was published in vain.
func TestPublishAloneThenClose(t *testing.T) {
	nightly.Long(t)
	t.Parallel() // it waits
	alone := start(t, "alone")
	for i := range 3 {
		publish(t, alone, fmt.Sprint(i))
	}
	begin := time.Now()
	err := alone.Close()
	if unsent, ok := errors.AsType[*node.UnsentError](err); !ok || unsent.Messages != 3 {
		t.Errorf("Close says %v, want an error about 3 messages", err)
	}
	if took := time.Since(begin); took < time.Second || took > 4*time.Second {
		t.Errorf("Close took %v, want two seconds", took)
	}
	if again := alone.Close(); again == nil || again.Error() != err.Error() {
		t.Errorf("the second Close says %v, the first %v", again, err)
	}
}

// A neighbor that takes a link and then reads nothing has not got the message.
func TestPublishToTheDeafThenClose(t *testing.T) {
	nightly.Long(t)
	t.Parallel() // it waits
	speaker := start(t, "speaker")
	deaf := &stranger{t: t}
	deaf.connect(speaker)
	defer deaf.conn.Close()
	publish(t, speaker, "anybody?")
	if unsent, ok := errors.AsType[*node.UnsentError](speaker.Close()); !ok || unsent.Messages != 1 {
		t.Errorf("Close says %v, want an error about 1 message", speaker.Close())
	}
}

// Whoever has nothing to say does not wait, and no error is made of what others had long ago.
func TestCloseWithoutWaiting(t *testing.T) {
	quiet := start(t, "quiet")
	begin := time.Now()
	if err := quiet.Close(); err != nil || time.Since(begin) > 2*time.Second {
		t.Errorf("Close says %v after %v, want nothing at once", err, time.Since(begin))
	}

	speaker := start(t, "speaker")
	friend := start(t, "friend", speaker)
	heard, answers := read(friend), read(speaker)
	publish(t, friend, "hello-1")
	answers.want(t, "hello", 1, 1) // so the speaker knows what its friend has
	publish(t, speaker, "said-1")
	heard.want(t, "said", 1, 1)
	friend.Close()
	waitFor(t, "the friend has left", func() bool { return len(status(t, speaker).Links) == 0 })
	begin = time.Now()
	if err := speaker.Close(); err != nil || time.Since(begin) > 2*time.Second {
		t.Errorf("Close says %v after %v, want nothing at once", err, time.Since(begin))
	}
}
