package doctor

import (
	"fmt"
	"strings"
	"testing"

	"hearsay/internal/core/wire"
)

func TestAPeerIsAGuestIfNoNeighborHasDialledIt(t *testing.T) {
	a, b := Neighbor{ID: "a", Name: "a", Age: GuestAfter}, Neighbor{ID: "b", Name: "b", Age: GuestAfter}
	local := Neighbor{ID: "local", Name: "local", Local: true, Age: GuestAfter}
	var crowd []wire.ID
	for i := range maxCallers {
		crowd = append(crowd, wire.ID(fmt.Sprint(i)))
	}
	for _, test := range []struct {
		name      string
		neighbors []Neighbor
		callers   []wire.ID
		silent    string
	}{
		{"alone", nil, nil, ""},
		{"nobody calls", []Neighbor{a, b}, nil, "a, b"},
		{"one calls", []Neighbor{a, b}, []wire.ID{"b"}, ""},
		{"too early", []Neighbor{{ID: "a", Age: GuestAfter - 1}}, nil, ""},
		{"only its own machine calls", []Neighbor{local, a}, []wire.ID{"local"}, "a"},
		{"all are on one machine", []Neighbor{local}, []wire.ID{"local"}, ""},
		{"not even its own machine calls", []Neighbor{local}, nil, "local"},
		{"a call may be forgotten", []Neighbor{a}, append(crowd, "a"), ""},
	} {
		var c Callers
		for _, id := range test.callers {
			c.Called(id)
		}
		f, guest := c.Explain(test.neighbors, 49152, ":50001")
		named := strings.Contains(f.Text, ": "+test.silent+" did not") && strings.Contains(f.Remedy, "--advertise :50001")
		if guest != (test.silent != "") || guest && !named || len(c.ids) > maxCallers {
			t.Errorf("%s: guest is %v with %d callers, want the names %q: %+v", test.name, guest, len(c.ids), test.silent, f)
		}
	}
}
