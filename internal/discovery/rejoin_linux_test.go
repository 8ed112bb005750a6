package discovery

import (
	"testing"

	"hearsay/internal/testkit"
)

func TestRejoinRenewsEachMembershipAndTellsOfIt(t *testing.T) {
	if !testkit.Isolate(t) {
		return
	}
	addVeth(t, "e0", "10.99.0.1/24")
	m := open(t, Config{Group: someGroup(), Interfaces: []string{"e0"}, Rescan: never})
	before := m.Stats()
	m.Rejoin()
	changed(t, m)
	if after := m.Stats(); after.Joins != before.Joins+1 || after.Errors != 0 || joinedNames(m) != "e0@10.99.0.1" {
		t.Errorf("before %+v, after %+v; joined %s", before, after, joinedNames(m))
	}
}
