package browser

import (
	"fmt"
	"regexp"
	"slices"
	"testing"

	"hearsay/lab/internal/control"
	"hearsay/lab/internal/fleet"
	"hearsay/lab/internal/fleet/simfleet"
)

// root is the number of the peer that has the star, once only one has it.
func (p *page) root() int {
	p.t.Helper()
	p.counts(".dot.root:not(.dead)", 1)
	return eval[int](p, `Number(document.querySelector(".dot.root:not(.dead)").dataset.n)`)
}

func TestAKillLeadsToItsTrace(t *testing.T) {
	for _, r := range rooms {
		t.Run(fmt.Sprint(r.width), func(t *testing.T) {
			l := start(t, 0, 6)
			l.warm()
			p := l.open(screen{width: r.width, height: r.height, still: true})
			p.visit(l, r, "")
			p.drawn(6)
			killed := p.root()
			p.click(dot(killed))
			p.click("#do-kill")
			p.shows("#headline button", "its steps")
			p.click("#headline button")
			p.shows("#detail .spans", "the mesh is whole")

			rows := eval[[]string](p, `[...document.querySelectorAll("#detail .spans .line")].map((row) => row.innerText.replace(/\s+/g, " "))`)
			for _, words := range []string{
				fmt.Sprintf("peer-%d was killed", killed),
				fmt.Sprintf(`peer-\d lost peer-%d \([\w ]+\)`, killed),
				fmt.Sprintf("peer-%d is root", p.root()),
				"the mesh is whole",
			} {
				if want := regexp.MustCompile("^" + words + ` [\d.]+ m?s$`); !slices.ContainsFunc(rows, want.MatchString) {
					t.Errorf("no row matches %s: %q", want, rows)
				}
			}
			p.shows("#detail p", fmt.Sprint(len(rows)-1, " steps in"))
			p.unclipped()
			p.quiet()
		})
	}
}

func TestAKillLeadsToJaegerIfThereIsOne(t *testing.T) {
	const jaeger = "http://127.0.0.1:16686" // only linked to
	w, f := simulated(t)
	l := serve(t, 6, control.Config{Fleet: f, Watch: w, Name: "test"}, jaeger)
	l.meshed()
	p := l.open(screen{width: rooms[1].width, height: rooms[1].height, still: true})
	p.visit(l, rooms[1], "")
	p.drawn(6)
	p.click(dot(4))
	p.click("#do-kill")
	p.shows("#headline", "peer-4 was killed")
	p.counts("#headline a", 1)
	faults := l.watch.State().Faults
	want := jaeger + "/trace/" + faults[len(faults)-1].Trace
	if got := eval[string](p, `document.querySelector("#headline a").href`); got != want {
		t.Errorf("the link leads to %s, want %s", got, want)
	}
	p.flawless()
	p.quiet()
}

// unannounced is a fleet that does not tell the lab of faults, as compose does not when it scales down.
type unannounced struct{ *simfleet.Fleet }

func (u unannounced) Watch(take func(fleet.Event)) (cancel func()) {
	return u.Fleet.Watch(func(e fleet.Event) {
		if e.Kind != fleet.Faulted {
			take(e)
		}
	})
}

func TestPeersThatLeaveGiveUpTheirPlaces(t *testing.T) {
	w, f := simulated(t)
	l := startWith(t, 0, 8, w, unannounced{f})
	l.meshed()
	p := l.open(desk)
	p.drawn(8)
	must(t, l.fleet.Do(t.Context(), fleet.Of(fleet.Stop, 7, 8)))
	p.counts(".dot", 6)
	p.shows("#mark-labels .mends", "left")
	p.counts("#mark-labels button:not(.mends)", 0)
	p.click("#tab-events")
	p.counts("#list .is-left", 2)
	p.counts("#list :is(.is-ended, .is-fault)", 0)
	p.quiet()
}

func TestScalingDownIsNoFailure(t *testing.T) {
	l := start(t, 0, 8)
	l.meshed()
	p := l.open(desk)
	p.drawn(8)
	must(t, l.fleet.Do(t.Context(), fleet.Fault{Kind: fleet.Stop, Peers: []int{7, 8}, Leave: true}))
	p.counts(".dot", 6)
	p.shows("#mark-labels .mends", "left")
	p.counts("#mark-labels button:not(.mends)", 0)
	p.quiet()
}
