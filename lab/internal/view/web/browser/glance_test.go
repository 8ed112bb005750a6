package browser

import (
	"fmt"
	"testing"

	"github.com/chromedp/chromedp"
)

// room is a screen that a teacher has, and what the page's address says for it.
type room struct {
	width, height int64
	query         string
}

var rooms = []room{{1366, 650, ""}, {1024, 768, "&type=large"}}

// visit opens an address of the lab in a room.
func (p *page) visit(l *lab, r room, query string) {
	p.t.Helper()
	p.do(chromedp.EmulateViewport(r.width, r.height))
	p.do(chromedp.Navigate(fmt.Sprint(l.server.URL(), "?", query, r.query)))
}

// flaws lists what is wrong with the page's layout. Only lists and details may need scrolling, and only downwards.
const flaws = `(() => {
	const found = [];
	const all = (selector) => [...document.querySelectorAll(selector)].filter((e) => e.checkVisibility({ visibilityProperty: true }));
	const box = (e) => e.getBoundingClientRect();
	const name = (e) => e.id || e.textContent.trim().slice(0, 30) || e.className;
	const within = (a, b) => a.left >= b.left - 1 && a.right <= b.right + 1 && a.top >= b.top - 1 && a.bottom <= b.bottom + 1;
	const stage = box(document.getElementById("stage"));

	const area = (r) => r.width * r.height;
	for (const e of all("header, footer, .side, .detail, .hands, #lesson")) if (area(box(e)) >= area(stage)) found.push(name(e) + " is larger than the mesh");
	if (area(stage) < 0.38 * innerWidth * innerHeight) found.push("the mesh has too little of the screen");

	const screen = { left: 0, top: 0, right: innerWidth, bottom: innerHeight };
	for (const e of all("header *, footer *, .scene *, .side, .tabs *, .outcome")) if (!within(box(e), screen)) found.push(name(e) + " is off the screen");
	for (const e of all(".disc, .tags, #legend li, .toolbar *, #flights circle")) if (!within(box(e), stage)) found.push(name(e) + " is outside the picture");
	for (const e of all("header, footer, .tabs, .tabs *, #captions, .toolbar *, .hands button, footer button, .outcome, .detail")) {
		if (e.scrollWidth > e.clientWidth + 1 || (e.id === "captions" && e.scrollHeight > e.clientHeight + 1)) found.push(name(e) + " is cut off");
	}
	for (const e of all("#frames-box text")) {
		if (box(e).right > box(e.closest("svg")).right || e.textContent.endsWith("…")) found.push("the label " + name(e) + " is cut off");
	}

	// In a ring each peer has a side without lines, so no ink may lie beneath a tag.
	const canvas = document.getElementById("links");
	const copy = new OffscreenCanvas(canvas.width, canvas.height).getContext("2d", { willReadFrequently: true });
	copy.drawImage(canvas, 0, 0);
	for (const e of all(".tags > *")) {
		const r = box(e);
		const { data } = copy.getImageData(r.left - box(canvas).left, r.top - box(canvas).top, r.width, r.height);
		if (data.some((alpha, i) => i % 4 === 3 && alpha > 150)) found.push("the tag " + name(e) + " hides a line");
	}
	return found;
})()`

// flawless waits until the dots rest, and the layout has no flaw.
func (p *page) flawless() {
	p.t.Helper()
	found := eval[[]string](p, fmt.Sprintf(`(async () => {
		const resting = () => !hearsay.layout.pending && [...hearsay.layout.places.values()].every((at) => at.began === -Infinity);
		for (const end = performance.now() + %d; ; await new Promise((go) => setTimeout(go, 50))) {
			const found = resting() ? %s : ["the dots do not rest"];
			if (!found.length || performance.now() > end) return found;
		}
	})()`, patience.Milliseconds()/2, flaws))
	if len(found) > 0 {
		p.t.Fatalf("at %s: %q", eval[string](p, `innerWidth + "×" + innerHeight + " " + location.search`), found)
	}
}

// counts waits until so many elements match a selector.
func (p *page) counts(selector string, n int) {
	p.t.Helper()
	p.until(fmt.Sprint(n, " of ", selector), fmt.Sprintf(`document.querySelectorAll(%q).length === %d`, selector, n))
}

// TestThePageAtAGlance is the one test of the lab's own page that a landing waits for. It looks as a teacher does: on a laptop, and on a projector.
func TestThePageAtAGlance(t *testing.T) {
	l := start(t, 0, 6)
	l.meshed()
	l.post(1, keep("prices/milk", "0.99"))
	p := l.open(screen{width: rooms[0].width, height: rooms[0].height, still: true})
	p.drawn(6)
	p.click("#pause")
	p.shows("#live", "paused")
	l.say(1, "hello")
	for _, r := range rooms {
		p.visit(l, r, "")
		p.shows("#live", "paused")
		p.until("a message under way", `document.querySelector("#flights .kind-messages.flying") !== null`)
		p.marked("source", 1)
		p.shows(".dot .value", "0.99")
		p.click(dot(2)) // which brings the most buttons
		p.flawless()
		p.until("not called live", `!/\blive\b/.test(document.body.innerText)`)

		p.visit(l, r, "scenario=tree&tab=frames")
		p.shows("#captions .current", "These peers flood")
		p.click("#step-on")
		p.click("#step-on")
		p.shows("#captions .current", "Count the MSG frames")
		p.click("#step-on")
		p.counts("#flights .kind-messages.arrived", 1)
		p.counts(".dot.has", 1)
		p.shows(".packet.arrived .label", "MSG")
		p.flawless()
	}
	p.quiet()
}

func TestTabsAndColumnsFitAProjectorInOrdinaryType(t *testing.T) {
	l := start(t, 0, 6)
	l.meshed()
	p := l.open(screen{width: 1024, height: 768, still: true})
	p.drawn(6)
	clipped := eval[[]string](p, `[...document.querySelectorAll(".tabs button, #columns span")].filter((e) => e.scrollWidth > e.clientWidth).map((e) => e.innerText)`)
	if len(clipped) > 0 {
		t.Errorf("cut off: %q", clipped)
	}
}
