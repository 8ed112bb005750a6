//go:build unix

package compat_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"hearsay/internal/testkit"
	"hearsay/peer/node"
)

// mixedGroup is a group that shares its work between a machine of a release and one of today.
type mixedGroup struct {
	old, current *machine
	done         string // the file to which each command appends its topic
}

// start adds a member whose command runs some shell code, and then notes its job as done.
func (g *mixedGroup) start(t *testing.T, at *machine, b build, first string) (kill func()) {
	args := []string{"listen", "sales/#", "--wait", "--via", at.apiAddr, "--consumer-group", "billing", "--share"}
	return reader{args: args}.start(t, b, "--exec", first+` && echo "$HEARSAY_TOPIC" >> '`+g.done+`'`)
}

// await waits for a condition on the group, as today's peer lists it.
func (g *mixedGroup) await(t *testing.T, what string, holds func(members []node.GroupMember) bool) {
	t.Helper()
	testkit.Succeeds(t, patience, what, func() error {
		list, err := g.current.client.Readers(t.Context())
		if err == nil && (len(list) != 1 || !holds(list[0].Members)) {
			err = fmt.Errorf("the readers are %+v", list)
		}
		return err
	})
}

func (g *mixedGroup) awaitEvenShares(t *testing.T, count int) {
	t.Helper()
	g.await(t, "all members work", func(members []node.GroupMember) bool {
		return len(members) == count && !slices.ContainsFunc(members, func(m node.GroupMember) bool { return len(m.Shards) != 12/count })
	})
}

func (g *mixedGroup) sell(t *testing.T, first, end int) {
	for number := first; number < end; number++ {
		g.old.post(t, sale(number))
	}
}

// awaitSales waits until the sales below a number are done.
func (g *mixedGroup) awaitSales(t *testing.T, end int) {
	t.Helper()
	testkit.Succeeds(t, patience, "all sales are done", func() error {
		text, err := os.ReadFile(g.done)
		for number := 0; err == nil && number < end; number++ {
			if !slices.Contains(strings.Fields(string(text)), sale(number).Topic) {
				err = fmt.Errorf("sale %d is not", number)
			}
		}
		return err
	})
}

// membersOfTwoReleasesShareAGroup has a released member take over from one of today's that pauses, and from one that fails.
func membersOfTwoReleasesShareAGroup(t *testing.T, old, current build) {
	g := mixedGroup{old: newMachine(t, "old", "none", ""), current: newMachine(t, "new", "none", ""), done: filepath.Join(t.TempDir(), "done")}
	g.current.join(g.old)
	g.old.start(t, old.peer)
	g.current.start(t, current.peer)
	g.current.awaitLink(t)
	g.start(t, g.old, old, "true")
	g.awaitEvenShares(t, 1)

	killSlow := g.start(t, g.current, current, "sleep 600")
	killIdle := g.start(t, g.current, current, "true")
	g.awaitEvenShares(t, 3)
	g.sell(t, 0, 60)
	g.await(t, "the slow member pauses, and the released one takes its half", func(members []node.GroupMember) bool {
		paused := slices.ContainsFunc(members, func(m node.GroupMember) bool { return m.Job != "" && len(m.Shards) == 1 })
		return paused && slices.ContainsFunc(members, func(m node.GroupMember) bool { return m.Peer == "old" && len(m.Shards) == 6 })
	})
	killSlow()
	g.awaitSales(t, 60)

	killIdle()
	g.awaitEvenShares(t, 1)
	g.start(t, g.current, current, "false")
	g.awaitEvenShares(t, 2)
	g.sell(t, 60, 90)
	g.awaitSales(t, 90)
}
