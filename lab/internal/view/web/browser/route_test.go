package browser

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"hearsay/lab/internal/fleet"
	"hearsay/lab/internal/watch"
)

// traced publishes a text, waits until the lab knows the sender of so many deliveries, and returns its account.
func (l *lab) traced(from int, text string, deliveries int) *watch.Account {
	l.t.Helper()
	l.say(from, text)
	l.until("traced", func(s *watch.State) bool {
		return slices.ContainsFunc(s.Messages, func(m watch.MessageView) bool { return m.Text == text && m.Heard == deliveries && m.Traced })
	})
	a, err := l.watch.Explain(text)
	must(l.t, err)
	return a
}

// pick selects a message in the list.
func (p *page) pick(text string) {
	p.t.Helper()
	row := fmt.Sprintf(`[...document.querySelectorAll("#list .item")].find((r) => r.querySelector(".text").textContent === %q)`, text)
	p.until("listed", row+` !== undefined`)
	eval[bool](p, `(`+row+`.click(), true)`)
	p.until("selected", fmt.Sprintf(`hearsay.route.account?.text === %q`, text))
}

// pickNewest selects the first row of the list, which moves while there is traffic.
func (p *page) pickNewest() {
	p.t.Helper()
	p.until("listed", `document.querySelector("#list .item") !== null`)
	eval[bool](p, `(document.querySelector("#list .item").click(), true)`)
}

// marked waits until exactly these peers have a class.
func (p *page) marked(class string, peers ...int) {
	p.t.Helper()
	want := strings.Trim(fmt.Sprint(slices.Sorted(slices.Values(peers))), "[]")
	p.until(class+" on "+want, fmt.Sprintf(`[...document.querySelectorAll(".dot.%s")].map((d) => d.dataset.n).join(" ") === %q`, class, want))
}

// arrowheads waits until the arrowheads of one colour point at exactly these peers. It watches what the canvas is told to draw.
func (p *page) arrowheads(colour string, peers ...int) {
	p.t.Helper()
	eval[bool](p, `(() => {
		if (window.tips) return true;
		window.tips = [];
		const g = document.getElementById("links").getContext("2d");
		const after = (name, f) => { const own = g[name].bind(g); g[name] = (...args) => { own(...args); f(...args); }; };
		let tip;
		const far = ([, at]) => Math.hypot(at.x - tip.x, at.y - tip.y);
		after("clearRect", () => (tips = []));
		after("moveTo", (x, y) => (tip = { x, y }));
		after("closePath", () => tips.push({ colour: g.fillStyle, peer: [...hearsay.layout.places].sort((a, b) => far(a) - far(b))[0][0] }));
		hearsay.scene.redraw();
		return true;
	})()`)
	want := strings.Trim(fmt.Sprint(slices.Sorted(slices.Values(peers))), "[]")
	p.until("arrowheads at "+want, fmt.Sprintf(
		`tips.filter((t) => t.colour === hearsay.scene.colors.%s).map((t) => t.peer).sort((a, b) => a - b).join(" ") === %q`, colour, want))
}

// settled waits until the eager links are one tree, in both directions, and returns them.
func (l *lab) settled(peers int) (eager []watch.Link) {
	l.t.Helper()
	l.until("a tree", func(s *watch.State) bool {
		eager = slices.DeleteFunc(slices.Clone(s.Links), func(k watch.Link) bool { return !k.Eager })
		oneWay := slices.ContainsFunc(eager, func(k watch.Link) bool { return k.Push != [2]bool{true, true} })
		// Peers look for the shortest way to the root during their first beacons.
		return s.Figures.Meshed && len(eager) == peers-1 && !oneWay && s.At-s.Links[0].Since > 3000
	})
	return eager
}

func TestArrowsShowTheWaysThatMessagesGo(t *testing.T) {
	l := start(t, 0, 6)
	link := l.settled(6)[0]
	p := l.open(desk)
	p.drawn(6)
	p.arrowheads("eager") // Only a link that carries messages one way has an arrowhead.
	for end, push := range map[int]string{link.To: "[true, false]", link.From: "[false, true]"} {
		eval[bool](p, fmt.Sprintf(`(hearsay.store.links.get("%d-%d").push = %s, hearsay.scene.redraw(), true)`,
			min(link.From, link.To), max(link.From, link.To), push))
		p.arrowheads("eager", end)
	}
	l.traced(3, "this way", 5)
	p.pick("this way")
	p.arrowheads("pulse", 1, 2, 4, 5, 6)
	p.quiet()
}

func TestASelectedMessageIsSteppedHopByHop(t *testing.T) {
	l := start(t, 0, 30)
	l.settled(30)
	a := l.traced(7, "step by step", 29)
	p := l.open(desk)
	p.drawn(30)
	p.pick("step by step")
	p.click("#step-on")
	p.marked("source", 7)
	within := func(hops int) (peers []int) {
		for _, row := range a.Tree[1:] {
			if row.Depth <= hops {
				peers = append(peers, row.Peer)
			}
		}
		return peers
	}
	for hop := range a.Hops + 1 {
		if hop > 0 {
			p.click("#step-on")
		}
		p.marked("has", within(hop)...)
		text := fmt.Sprintf("hop %d of %d: reached %d of 29", hop, a.Hops, len(within(hop)))
		p.until(text, fmt.Sprintf(`document.getElementById("step-hop").textContent === %q`, text))
	}
	p.press("[")
	p.marked("has", within(a.Hops-1)...)
	p.click("#step-close")
	p.marked("has")
	p.quiet()
}

func TestAMessageAcrossACut(t *testing.T) {
	l := start(t, 0, 6)
	l.settled(6)
	p := l.open(desk)
	p.drawn(6)
	must(t, l.fleet.Do(t.Context(), fleet.Split([]int{1, 2, 3}, []int{4, 5, 6})))
	l.until("apart for good", func(s *watch.State) bool { return s.Faults[len(s.Faults)-1].Healed > 0 })
	l.traced(1, "for both halves", 2)
	p.pick("for both halves")
	p.marked("has", 2, 3)
	p.marked("lacks", 4, 5, 6)
	must(t, l.fleet.Do(t.Context(), fleet.Of(fleet.Heal)))
	p.marked("has", 2, 3, 4, 5, 6)
	p.marked("lacks")
	p.quiet()
}

// rewrite has the page see accounts that a piece of JavaScript has changed. The account is called a.
func (p *page) rewrite(change string) {
	p.t.Helper()
	eval[bool](p, `(() => {
		const explain = hearsay.lab.explain.bind(hearsay.lab);
		hearsay.lab.explain = async (id) => { const a = await explain(id); `+change+`; return a; };
		return true;
	})()`)
}

func TestTheWaterfallHasOneTimeAxis(t *testing.T) {
	l := start(t, 0, 4)
	l.meshed()
	p := l.open(desk)
	p.drawn(4)
	l.traced(1, "early and late", 3)
	p.rewrite(`a.tree = [0, 5.6, 4000, 8100].map((at_ms, i) => ({ depth: i, peer: i + 1, name: "p", from: i, at_ms, how: i ? "eager" : "published" }))`)
	p.pick("early and late")
	// Where each bar ends, in hundredths of the ruler.
	const ends = `[...document.querySelectorAll("#detail .run")].slice(1).map((bar) => {
		const ruler = document.querySelector("#detail .ticks").getBoundingClientRect();
		return Math.round((100 * (bar.getBoundingClientRect().right - ruler.left)) / ruler.width);
	})`
	texts := func(selector string) string {
		return eval[string](p, fmt.Sprintf(`[...document.querySelectorAll(%q)].map((e) => e.textContent).join()`, selector))
	}
	if got := texts("#detail .ticks span"); got != "0,5 s,10 s" {
		t.Errorf("the ticks are %s", got)
	}
	if got := eval[[]int](p, ends); got[0] > 1 || got[1] != 40 || got[2] != 81 {
		t.Errorf("5.6 ms, 4 s and 8.1 s end at %v %% of 10 s", got)
	}
	if got := texts("#detail .how"); got != "published,eager,eager,eager" {
		t.Errorf("the deliveries are called %s", got)
	}
	eval[bool](p, `(document.getElementById("log-scale").click(), true)`)
	if got := texts("#detail .ticks span"); got != "1 ms,100 ms,10 s" {
		t.Errorf("the logarithmic ticks are %s", got)
	}
	if got := eval[[]int](p, ends); !slices.Equal(got, []int{19, 90, 98}) {
		t.Errorf("on the logarithmic axis they end at %v %%", got)
	}
	p.quiet()
}

func TestWithoutSpansThePageInventsNoTimeAndNoWay(t *testing.T) {
	l := start(t, 0, 3)
	l.meshed()
	p := l.open(desk)
	p.drawn(3)
	l.traced(1, "untold", 2)
	p.rewrite(`a.note = "the publish span is missing"; a.took_ms = -1; a.tree.slice(1).forEach((t) => Object.assign(t, { at_ms: -1, from: 0, how: "", depth: 1, copies: [] }))`)
	p.pick("untold")
	p.marked("has", 2, 3)
	p.arrowheads("pulse")
	text := eval[string](p, `document.getElementById("detail").innerText + document.getElementById("step-hop").textContent`)
	for _, want := range []string{"the publish span is missing", "sender unknown", "the path to 2 peers is unknown"} {
		if !strings.Contains(text, want) {
			t.Errorf("the page does not say %q: %s", want, text)
		}
	}
	if strings.Contains(text, " ms") {
		t.Errorf("the page shows a time: %s", text)
	}
	p.quiet()
}
