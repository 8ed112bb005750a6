package node

import (
	"testing"
	"testing/synctest"
	"time"
)

// siteWithProgram returns two machines, and a Go program that is not on the roster.
func siteWithProgram(t *testing.T) (l *lan, program *testNode) {
	l = meshOf(t, 3, func(i int, c *Config) { c.Roster = i < 3 })
	return l, l.nodes[2]
}

func TestAVanishedNeighborWithoutEventsOnlyWarns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, viewer := siteWithProgram(t)
		// The records of a group and transient messages are no events.
		_, err := viewer.Join(t.Context(), GroupOptions{Name: "packers", Topics: []string{"orders"}})
		must(t, err)
		_, err = viewer.Send(t.Context(), Post{Topic: "cursor", Transient: true})
		must(t, err)
		l.nodes[1].sendSome(t, 1)
		time.Sleep(5 * time.Second)
		l.kill(viewer)
		time.Sleep(5 * time.Second)
		wantReads(t, l.nodes, ListenOptions{}, "vanished: ")
		l.nodes[0].wantAnswer(t, ListenOptions{History: true, Topics: []string{"orders"}}, 1, "vanished")
		l.wantMissing(l.nodes[0])

		// The warning hides no missing machine.
		l.kill(l.nodes[1])
		time.Sleep(5 * time.Second)
		l.nodes[0].wantRead(t, ListenOptions{}, "unreached: a peer that may have some of the messages is unreachable (missing: peer-2);")
		must(t, l.nodes[0].ForgetMember(t.Context(), "peer-2"))
		must(t, l.nodes[0].ForgetMember(t.Context(), "peer-3"))
		l.nodes[0].wantRead(t, ListenOptions{}, "alone")
	})
}

func TestAVanishedPublisherIsMissingUntilItIsRemoved(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, publisher := siteWithProgram(t)
		publisher.sendSome(t, 1)
		time.Sleep(time.Second)
		l.kill(publisher)
		time.Sleep(2 * time.Minute)
		wantReads(t, l.nodes, ListenOptions{}, "unreached: ")
		wantReads(t, l.nodes, ListenOptions{}, "hearsay members --remove peer-3")
		l.wantMissing(l.nodes[0], "peer-3@2")

		must(t, l.nodes[0].ForgetMember(t.Context(), "peer-3"))
		time.Sleep(time.Second)
		wantReads(t, l.nodes, ListenOptions{}, "")
		l.wantMissing(l.nodes[1])
	})
}
