package browser

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	cdppage "github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"

	"hearsay/lab/internal/fleet"
	"hearsay/lab/internal/kit/framelog"
)

// step presses the stepper, and waits until the picture is that of the new moment. It reports whether time has moved.
func (p *page) step(by int) bool {
	p.t.Helper()
	return eval[bool](p, fmt.Sprintf(`(async () => {
		const { pace, replay, flights } = hearsay;
		const before = replay.at;
		const once = (target, type) => new Promise((go) => target.addEventListener(type, go, { once: true }));
		const stepped = once(pace, "step");
		pace.step(%d);
		await stepped;
		while (flights.at !== replay.at) await once(flights, "change");
		await new Promise(requestAnimationFrame);
		return replay.at !== before;
	})()`, by))
}

// A teacher goes through the course with one button. Each press shows a frame arriving, or a new caption.
func TestEachStepOfTheCourseShowsSomething(t *testing.T) {
	l := start(t, 0, 1)
	p := l.open(screen{width: rooms[1].width, height: rooms[1].height, still: true})
	p.visit(l, rooms[1], "")
	p.click("#lessons-open")
	const lessons = 8
	p.counts("#lessons-course li p", lessons)
	p.do(chromedp.Navigate(eval[string](p, `document.querySelector("#lessons-course a").href`)))
	const caption = `document.querySelector("#captions .current").textContent`
	for number := 1; number <= lessons; number++ {
		p.shows("#lesson-part", "1 of")
		p.shows("#lesson-title", fmt.Sprintf("Lesson %d:", number))
		presses := 0
		for eval[bool](p, `!document.getElementById("caption-on").hidden`) {
			before := eval[string](p, caption)
			presses++
			if !p.step(1) || presses > 200 {
				t.Fatalf("lesson %d does not end after %d presses", number, presses)
			}
			if eval[string](p, caption) != before {
				p.flawless()
			} else if eval[bool](p, `document.querySelector("#flights .arrived") === null`) {
				t.Fatalf("press %d of lesson %d shows nothing", presses, number)
			}
		}
		t.Logf("lesson %d takes %d presses", number, presses)
		if number < lessons {
			p.do(chromedp.Navigate(eval[string](p, `document.querySelector("#lesson-next:not([hidden])").href`)))
		}
	}
	p.quiet()
}

// crossings counts the pairs of links that cross in the picture.
const crossings = `(() => {
	const { layout, replay } = hearsay;
	const lines = [...replay.store.links.values()].map((l) => [layout.places.get(l.from), layout.places.get(l.to)]);
	const side = (a, b, p) => Math.sign((b.x - a.x) * (p.y - a.y) - (b.y - a.y) * (p.x - a.x));
	const parts = ([a, b], [c, d]) => side(a, b, c) * side(a, b, d) < 0;
	return lines.flatMap((x, i) => lines.slice(0, i).filter((y) => parts(x, y) && parts(y, x))).length;
})()`

func TestTheLessonsOnLinksShowOnlyWhatIsThere(t *testing.T) {
	l := start(t, 0, 1)
	p := l.open(desk)
	for _, scenario := range []string{"discovery", "healing"} {
		p.visit(l, rooms[0], "scenario="+scenario)
		p.shows("#lesson-part", "1 of")
		for eval[bool](p, `!document.getElementById("caption-on").hidden`) && p.step(1) {
			if eval[bool](p, `document.querySelector("#flights .stuck") !== null`) {
				t.Fatalf("%s shows a frame as held up", scenario)
			}
			if scenario == "healing" && eval[int](p, crossings) != 0 {
				t.Fatal("the links of the ring cross")
			}
		}
	}
	p.quiet()
}

func TestAStepBackUndoesAStep(t *testing.T) {
	l := start(t, 0, 1)
	p := l.open(desk)
	p.visit(l, rooms[0], "scenario=tree")
	p.shows("#lesson-part", "1 of")
	var moments []float64
	for range 10 { // past the caption at which the frames change from MSG to IHAVE
		moments = append(moments, eval[float64](p, `hearsay.replay.at`))
		p.step(1)
	}
	p.shows("#frames-shown", "shown: IHAVE")
	for _, want := range slices.Backward(moments) {
		p.step(-1)
		if got := eval[float64](p, `hearsay.replay.at`); got != want {
			t.Fatalf("back at %f, want %f", got, want)
		}
	}
	p.quiet()
}

func TestDuplicatesAreCountedAsTheyArrive(t *testing.T) {
	l := start(t, 0, 1)
	p := l.open(desk)
	p.visit(l, rooms[0], "scenario=every-link&tab=frames")
	p.shows("#lesson-part", "1 of")
	p.step(1)
	// Peer 1 is the publisher. It records no copies of its own message.
	const atReceivers = `[...document.querySelectorAll(".packet.arrived .label")].filter((e) => !e.textContent.includes("→1 ")).length`
	for arrived := 1; arrived <= 7; arrived++ {
		p.step(1)
		p.counts(".packet.arrived", arrived)
		p.until("each copy counted", `[...document.querySelectorAll(".dot.has .badge")]
			.reduce((sum, badge) => sum + Number(badge.textContent.slice(1) || 1), 0) === `+atReceivers)
	}
	p.quiet()
}

func TestAFrameToAPausedPeerIsSeenToWait(t *testing.T) {
	l := start(t, 0, 1)
	p := l.open(desk)
	p.visit(l, rooms[0], "scenario=graft")
	p.shows("#lesson-part", "1 of")
	p.click("#caption-on")
	p.shows(".dot.root .condition", "paused")
	for eval[bool](p, `document.querySelector("#flights .kind-repair") === null`) {
		p.step(1)
	}
	p.counts("#flights .kind-messages.stuck", 1)
	p.flawless()
	p.quiet()
}

func TestDotsMoveWhileTimeIsSlow(t *testing.T) {
	l := start(t, 0, 1)
	p := l.open(desk)
	p.visit(l, rooms[0], "scenario=every-link")
	p.shows("#lesson-part", "1 of")
	p.step(1)
	const place = `document.querySelector("#flights circle")?.getAttribute("cx")`
	before := eval[string](p, place)
	p.choose("speed", "0.0001")
	p.click("#play")
	p.until("moved", fmt.Sprintf(`hearsay.replay.moving && (%s ?? %[2]q) !== %[2]q`, place, before))
	p.quiet()
}

func TestTheSwitchesAreThoseThatACaptionCanName(t *testing.T) {
	p := start(t, 0, 2).open(desk)
	p.drawn(2)
	const names = `[...document.querySelectorAll("#frames-kinds %s")].map((e) => e.parentElement.textContent).join(" ")`
	if got := eval[string](p, fmt.Sprintf(names, "input")); got != strings.Join(framelog.Kinds, " ") {
		t.Errorf("the switches are %s, want %s", got, framelog.Kinds)
	}
	if got := eval[string](p, fmt.Sprintf(names, "input:not(:checked)")); got != "announce shuffle clock backfill heartbeats" {
		t.Errorf("at first these are off: %s", got)
	}
}

// When links come up, a packet has many frames. With all switches on, the labels are at their longest.
func TestLongLabelsAreCountedAndNotCut(t *testing.T) {
	l := start(t, 0, 1)
	p := l.open(desk)
	for _, r := range rooms {
		p.visit(l, r, "scenario=tree&at=0.1&tab=frames")
		p.shows("#frames-box .label", "IHAVE")
		eval[bool](p, `(hearsay.kinds.choose([...document.querySelectorAll("#frames-kinds label")].map((e) => e.textContent)), true)`)
		p.shows("#frames-box .label", "ROOT")
		p.shows("#frames-box .label", " +")
		p.flawless()
	}
	p.quiet()
}

func TestALoadingPageIsConnectingAndNotRed(t *testing.T) {
	l := start(t, 0, 2)
	p := l.open(desk)
	p.drawn(2)
	_, err := chromedp.Call(p.ctx, cdppage.AddScriptToEvaluateOnNewDocument, cdppage.AddScriptToEvaluateOnNewDocumentParams{Source: `window.said = new Set();
		new MutationObserver(() => {
			const live = document.getElementById("live");
			if (live?.textContent) said.add(live.textContent + (live.matches(".off") ? " in red" : ""));
		}).observe(document, { subtree: true, childList: true, attributes: true });`})
	must(t, err)
	p.visit(l, rooms[0], "")
	p.shows("#live", "● live")
	if got := eval[string](p, `[...said].join()`); got != "○ connecting… (reload if this stays),○ connecting…,● live" {
		t.Errorf("the page said %s", got)
	}
	p.quiet()
}

func TestAControlIsThereWhenItCanBeUsed(t *testing.T) {
	l := start(t, 0, 4)
	l.meshed()
	p := l.open(desk)
	p.drawn(4)
	offers := func(want string) {
		t.Helper()
		p.until("offered: "+want, fmt.Sprintf(`[...document.querySelectorAll("#cut button")].filter((e) => e.checkVisibility()).map((e) => e.textContent).join() === %q`, want))
	}
	offers("cut,blackout,add a peer,the tree,flooding")
	p.click(dot(2))
	offers("kill,stop,pause,isolate,restart,delay,loss,cut,blackout")
	for _, fault := range []string{"isolate", "delay", "loss"} {
		p.click("#do-" + fault)
		p.click("#heal")
		offers("kill,stop,pause,isolate,restart,delay,loss,cut,blackout")
	}
	must(t, l.fleet.Do(t.Context(), fleet.Of(fleet.Kill, 2)))
	offers("start")
	p.quiet()
}
