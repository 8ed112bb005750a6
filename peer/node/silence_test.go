package node_test

import (
	"bytes"
	"fmt"
	"io"
	"log/slog"
	"regexp"
	"strings"
	"testing"
	"time"

	"hearsay/peer/node"
)

// mesh starts a publisher and three others, each linked with all. It returns once the publisher's first message,
// said-0, is everywhere. The log is the publisher's.
func mesh(t *testing.T, log io.Writer) (publisher *node.Node, readers []*reader) {
	t.Helper()
	publisher = startWith(t, node.Config{Name: "publisher", Log: slog.New(slog.NewTextHandler(log, nil))})
	all := []*node.Node{publisher}
	for i := range 3 {
		// Of its incoming links a node gives one in six to peers that it cannot dial. A stranger is one, and on a busy
		// machine an honest peer may count as one for a while.
		n := startWith(t, node.Config{Name: fmt.Sprintf("reader-%d", i+1), Serve: 18}, all...)
		all = append(all, n)
		readers = append(readers, read(n))
	}
	waitFor(t, "everybody is linked with everybody", func() bool {
		for _, n := range all {
			if len(status(t, n).Links) != len(all)-1 {
				return false
			}
		}
		return true
	})
	publish(t, publisher, "said-0")
	for _, r := range readers {
		r.want(t, "said", 0, 0)
	}
	return publisher, readers
}

// Whatever a stranger says about the messages of another peer, everything that this peer publishes arrives, the next message
// within a second.
func TestStrangerSilencesNobody(t *testing.T) {
	const highest = "9223372036854775807"
	for _, lie := range []struct{ name, say, gap string }{
		{"they are lost", "IHAVE 7." + highest + "\n", "GAP 5000000 7." + highest + "\n"},
		{"they are old", "GAP 0 7." + highest + "\n", "GAP 0 7." + highest + "\n"},
		{"a few are lost", "IHAVE 7.20\n", "GAP 5000000 7.20\n"},
		{"it has them, and never sends them", "IHAVE 7." + highest + "\n", ""},
		{"they are skipped, and the last one is here", "SKIP 0 7.9223372036854775806\nMSG 5000000 1 - 7 " + highest + " - 4\nfake\n", ""},
	} {
		t.Run(lie.name, func(t *testing.T) {
			t.Parallel() // it waits
			publisher, readers := mesh(t, io.Discard)
			s := &stranger{about: string(publisher.ID()), lie: lie.say, gap: lie.gap}
			s.link(t, readers[0].node)
			waitFor(t, "the stranger lies", func() bool { return s.lies.Load() > 0 })
			time.Sleep(200 * time.Millisecond) // whoever believes it asks for these messages, and tells others
			began, busy := time.Now(), waited()
			publish(t, publisher, "said-1")
			for _, r := range readers {
				r.want(t, "said", 1, 1)
			}
			if took := time.Since(began) - (waited() - busy); took > time.Second {
				t.Errorf("the next message was everywhere after %v", took)
			}
			const count = 100
			for i := 2; i <= count; i++ {
				publish(t, publisher, fmt.Sprintf("said-%d", i))
				time.Sleep(2 * time.Millisecond) // the stranger hears of it, and can lie again
			}
			for _, r := range readers {
				r.want(t, "said", 2, count)
			}
		})
	}
}

// A stranger that publishes in the name of another peer cannot be told from it in an open mesh. But it must not
// silence it: within a second everything that the true publisher says arrives again.
func TestForgedMessageSilencesNobody(t *testing.T) {
	publisher, readers := mesh(t, io.Discard)
	before := used()
	s := &stranger{
		about: string(publisher.ID()), once: true,
		lie: "MSG 5000000 1 - 7 2 - 4\nfake\n", // the next that the publisher would say
	}
	s.link(t, readers[0].node)
	for _, r := range readers {
		if m, err := r.next(t, 10*time.Second); err != nil || string(m.Text) != "fake" {
			t.Fatalf("%s: got %q (%v), want the forged message", r.node.Name(), m.Text, err)
		}
	}
	forged := time.Now()
	heard := func(text string) bool {
		publish(t, publisher, text)
		for _, r := range readers {
			for {
				m, err := r.next(t, 100*time.Millisecond)
				if err != nil {
					return false
				}
				if string(m.Text) == text {
					break
				}
			}
		}
		return true
	}
	tries := 0 // the publisher may need a moment to notice
	waitFor(t, "the publisher is heard again", func() bool { tries++; return heard(fmt.Sprintf("try-%d", tries)) })
	if took := time.Since(forged); took > time.Second {
		t.Errorf("the publisher was heard again after %v", took)
	}
	waitFor(t, "the publisher has counted it", func() bool { return status(t, publisher).Faults.Limits["forged"] > 0 })
	const count = 20
	for i := 1; i <= count; i++ {
		publish(t, publisher, fmt.Sprintf("said-%d", i))
	}
	for _, r := range readers {
		r.want(t, "said", 1, count)
	}
	before.again(t)
}

// Nor does a stranger silence a peer that forges its next messages again and again, as soon as it hears of a new epoch.
func TestForgerSilencesNobody(t *testing.T) {
	t.Parallel() // it waits
	var log bytes.Buffer
	publisher, readers := mesh(t, &log)
	var lie strings.Builder
	for i := 2; i < 200; i++ {
		fmt.Fprintf(&lie, "MSG 5000000 1 - 7 %d - 4\nfake\n", i)
	}
	s := &stranger{about: string(publisher.ID()), lie: lie.String()}
	s.link(t, readers[0].node)
	waitFor(t, "the publisher notices", func() bool { return status(t, publisher).Faults.Limits["forged"] > 0 })
	const count = 100
	for i := range count {
		publish(t, publisher, fmt.Sprintf("said-%d", i))
		time.Sleep(5 * time.Millisecond) // the stranger hears of it, and can lie again
	}
	for _, r := range readers {
		for heard := 0; heard <= count/2; { // a few cross the forged ones on the way
			m, err := r.next(t, 10*time.Second)
			if err != nil {
				t.Fatalf("%s heard only %d of %d: %v", r.node.Name(), heard, count, err)
			}
			if strings.HasPrefix(string(m.Text), "said") {
				heard++
			}
		}
	}
	publisher.Close()
	if warning := regexp.MustCompile(`publishes under this peer's identity.*a key keeps strangers out.* heard_from=reader-\d addr=127`); len(warning.FindAllString(log.String(), -1)) != 1 {
		t.Errorf("the log does not say once who speaks in the publisher's name, and what to do:\n%s", log.String())
	}
}
