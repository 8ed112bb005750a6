//go:build unix

package compat_test

import (
	"testing"
	"time"

	"hearsay/peer/node"
)

// outage is how long the machine of holdsOpen is off. Times that differ by less than half of it count as equal.
const outage = 4 * time.Second

// holdsOpen switches off a peer of one release while no neighbor has its message. The next run writes a hold into its segments, and
// hands the message to a neighbor. So only that hold can tell a peer of the other release that the message was late.
func holdsOpen(t *testing.T, writer, reader build) {
	till := newSaver(t, "till")
	till.start(t, writer.peer)
	till.post(t, node.Post{Topic: "sales/held", Text: []byte("paid")})
	till.stop(t)
	time.Sleep(outage)

	office := newSaver(t, "office")
	office.start(t, writer.peer)
	till.join(office)
	till.start(t, writer.peer)
	till.awaitLink(t)
	till.post(t, node.Post{Topic: "sales/prompt", Text: []byte("paid"), Copies: 2})
	written := till.history(t, 2)
	if !written[0].Late || written[1].Late {
		t.Fatalf("only the first message should be late: %+v", written)
	}
	office.wantTopics(t, []string{"sales/held", "sales/prompt"})
	till.stop(t)
	office.stop(t)

	for _, m := range []*machine{till, office} {
		output(t, reader.peer, "data", "check", m.dataFolder()) // it exits with 1 for damage
		m.start(t, reader.peer)
		values{}.await(t, m) // until its peer answers
		for i, got := range m.history(t, 2) {
			want := written[i]
			moved := parseTime(t, got.Time).Sub(parseTime(t, want.Time))
			if got.ID != want.ID || got.Text != want.Text || got.Late != want.Late || moved.Abs() > outage/2 {
				t.Errorf("%s has the message\n%+v\nwhich was\n%+v", m.name, got, want)
			}
		}
		m.stop(t) // so that the next peer has only its own folder
	}
}

func parseTime(t *testing.T, text string) time.Time {
	at, err := time.Parse(time.RFC3339Nano, text)
	must(t, err)
	return at
}
