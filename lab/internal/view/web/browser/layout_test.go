package browser

import (
	"flag"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/chromedp/cdproto/performance"
	"github.com/chromedp/chromedp"

	"hearsay/lab/internal/fleet"
)

// readable waits until every dot is inside the picture, shows its number, and touches no other.
func (p *page) readable() {
	p.t.Helper()
	p.until("readable", `(() => {
		const { places, radius: r, width, height, top } = hearsay.layout;
		const all = [...places.values()];
		const inside = (a) => a.x >= r && a.x <= width - r && a.y >= top + r && a.y <= top + height - r;
		const clear = (a) => all.every((b) => a === b || Math.hypot(a.x - b.x, a.y - b.y) > 2 * r);
		return !document.querySelector(".dots.small") && all.every((a) => a.began === -Infinity && inside(a) && clear(a));
	})()`)
}

func TestManyPeersStandAsATree(t *testing.T) {
	for _, peers := range []int{30, 100} {
		t.Run(fmt.Sprint(peers), func(t *testing.T) {
			l := start(t, 0, peers)
			l.settled(peers)
			p := l.open(desk)
			p.drawn(peers)
			p.until("the root on top, and every eager link a branch", `(() => {
				const { layout, store } = hearsay;
				const y = (n) => layout.places.get(n).y;
				const root = store.figures.roots[0];
				return [...store.links.values()].every((l) => l.eager === layout.isBranch(l.from, l.to)) &&
					[...layout.parents].every(([n, parent]) => n === root || parent && y(parent) < y(n));
			})()`)
			p.readable()
			p.click("#layout-ring")
			p.until("a ring", `hearsay.layout.parents.size === 0`)
			p.quiet()
		})
	}
}

func TestEachSideOfACutHasItsOwnTree(t *testing.T) {
	l := start(t, 0, 30)
	l.meshed()
	p := l.open(desk)
	p.drawn(30)
	var sides [2][]int
	for n := 1; n <= 30; n++ {
		sides[n%2] = append(sides[n%2], n)
	}
	must(t, l.fleet.Do(t.Context(), fleet.Of(fleet.Kill, 9)))
	must(t, l.fleet.Do(t.Context(), fleet.Split(sides[0], sides[1])))
	p.until("two trees", `hearsay.layout.cells.length === 2 && [...hearsay.layout.parents.values()].filter((parent) => !parent).length === 2`)
	p.readable()
	p.quiet()
}

func TestAFloodedMessageHasItsOwnTree(t *testing.T) {
	l := start(t, 0, 30)
	l.settled(30)
	p := l.open(desk)
	p.drawn(30)
	p.click("#broadcast-flood")
	p.until("flooding", `[...hearsay.store.links.values()].every((l) => l.eager)`)
	must(t, l.fleet.Sleep(t.Context(), time.Second)) // links begin to flood a moment after the switch
	a := l.traced(5, "everywhere", 29)
	p.pick("everywhere")
	for _, row := range a.Tree {
		p.until("beneath its sender", fmt.Sprintf(`hearsay.layout.parents.get(%d) === %d`, row.Peer, row.From))
	}
	p.until("the first flooded message is counted", `Number(document.getElementById("copies-flood").textContent) > 3`)
	p.readable()
	p.quiet()
}

var measure = flag.Bool("measure", false, "measure the page with 100 peers")

// TestMeasureAHundredPeers prints what the page costs. It judges nothing, since the figures depend on the machine:
//
//	go test -run TestMeasure -v -measure .
func TestMeasureAHundredPeers(t *testing.T) {
	if !*measure {
		t.Skip("no -measure")
	}
	l := start(t, 0, 100)
	l.settled(100)
	p := l.open(desk)
	p.drawn(100)
	_, err := chromedp.Call(p.ctx, performance.Enable, performance.EnableParams{TimeDomain: "threadTicks"})
	must(t, err)
	frames := func(what string) {
		const lasts = 8 * time.Second
		before := p.work()
		rate := p.rate(lasts)
		t.Logf("%s: %.0f frames a second; one takes %.1f ms of the page's thread", what, rate, 1000*(p.work()-before)/(rate*lasts.Seconds()))
	}
	p.click("#traffic")
	p.sleep(3 * time.Second)
	frames("background traffic")
	p.pickNewest()
	p.until("a message is selected", `hearsay.route.account !== null`)
	worked := p.work()
	steps := eval[[]float64](p, `(async () => {
		const took = [];
		const frame = () => new Promise(requestAnimationFrame);
		for (let i = 0; i < 40; i++) {
			const began = performance.now();
			document.getElementById("step-on").click();
			await frame();
			await frame();
			took.push(performance.now() - began);
		}
		return took;
	})()`)
	slices.Sort(steps)
	t.Logf("from a click on next until it is drawn: median %.0f ms, worst of %d %.0f ms", steps[len(steps)/2], len(steps), steps[len(steps)-1])
	t.Logf("a step takes %.1f ms of the page's thread", 1000*(p.work()-worked)/float64(len(steps)))
	p.click("#step-close")
	p.click("#broadcast-flood")
	frames("background traffic with flooding")
	p.click("#broadcast-plumtree")
	p.click("#traffic")
	stop := make(chan struct{})
	done := make(chan struct{})
	go func() {
		defer close(done)
		l.tumult(stop)
	}()
	frames("20 messages and a death each second")
	close(stop)
	<-done
	p.quiet()
}
