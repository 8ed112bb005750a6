package browser

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/performance"
	"github.com/chromedp/chromedp"

	"hearsay/lab/internal/fleet"
)

// choose picks an option of a select.
func (p *page) choose(id, value string) {
	p.t.Helper()
	eval[bool](p, fmt.Sprintf(`((s) => ((s.value = %q), s.dispatchEvent(new Event("change"))))(document.getElementById(%q))`, value, id))
}

// shows waits until the texts of some elements, joined by blanks, contain a text.
func (p *page) shows(selector, text string) {
	p.t.Helper()
	p.until(selector+" with "+text, fmt.Sprintf(`[...document.querySelectorAll(%q)].map((e) => e.textContent).join(" ").includes(%q)`, selector, text))
}

func keep(topic, text string) fleet.Post {
	return fleet.Post{Topic: topic, Keep: true, Text: []byte(text)}
}

func TestASplitBrainAndABlackoutAreSeen(t *testing.T) {
	l := start(t, 0, 4)
	l.meshed()
	p := l.open(desk)
	p.drawn(4)
	p.shows("#columns span", "time from message got it took copies")
	p.click("#tab-state")
	l.post(1, keep("milk", "0.99"))
	p.shows("#state-values .about", "the same everywhere")
	must(t, l.fleet.Do(t.Context(), fleet.Split([]int{1, 2}, []int{3, 4})))
	l.meshed()
	l.post(1, keep("milk", "1.09"))
	must(t, l.fleet.Sleep(t.Context(), time.Second))
	l.post(3, keep("milk", "1.19"))
	p.shows("#state-values .cell", "1.09 1.09 1.19 1.19")
	p.shows(".dot .value", "1.09 1.09 1.19 1.19")
	p.shows("#state-values .about", "diverged")
	must(t, l.fleet.Do(t.Context(), fleet.Of(fleet.Heal)))
	p.shows("#state-values .about", "replaced: 0.99 1.09")
	p.shows("#state-messages .cell", "● ● ● ● ↷ ↷ ↷ ↷")
	p.shows("#mark-labels button", "repaired")

	must(t, l.fleet.Do(t.Context(), fleet.Fault{Kind: fleet.Kill, Peers: []int{1, 2, 3, 4}, Power: true}))
	p.shows("#figure-gone", "1")
	must(t, l.fleet.Do(t.Context(), fleet.Of(fleet.Start, 1, 2, 3, 4)))
	p.drawn(4)
	p.shows("#state-values .about", "gone")
	p.click("#tab-messages")
	p.shows("#list .took", "gone replaced replaced")
	p.pick("1.19")
	p.marked("gone", 1, 2, 3, 4)
	p.details("Gone: every peer that had it has ended")
	p.quiet()
}

func TestThePageStepsTheSimulator(t *testing.T) {
	l := start(t, 0, 3)
	l.settled(3)
	p := l.open(desk)
	p.do(chromedp.Evaluate[chromedp.Void](`window.hacks = 0; window.hacked = () => { window.hacks++; }`))
	p.drawn(3)
	l.post(1, keep(names[0], "first"))
	p.click("#tab-frames")
	p.click("#pause")
	p.shows("#live", "paused")
	l.post(1, keep(names[0], texts[2]))
	p.shows(".packet.flying .label", "MSG")
	paused := l.fleet.Now()
	for steps := 0; eval[bool](p, `hearsay.store.last("messages").heard < 2`); steps++ {
		before := l.fleet.Now()
		p.click("#step-on")
		p.until("a step", fmt.Sprintf(`hearsay.store.at > %f`, float64(before.UnixMicro())/1000))
		if steps == 30 {
			t.Fatal("the steps do not bring the message")
		}
	}
	if passed := l.fleet.Now().Sub(paused); passed > 10*time.Millisecond {
		t.Errorf("two hops took %v of the simulator's time", passed)
	}
	p.until("arrived", `document.querySelector(".packet.flying.kind-messages") === null`)
	eval[bool](p, `[...document.querySelectorAll(".packet.kind-messages")].at(-1).dispatchEvent(new Event("click"))`)
	p.details("arrived after", "MSG ", "hacked")
	p.click("#tab-state")
	p.shows("#state-values .name", names[0])
	p.inert()
	p.click("#step-back")
	p.shows("#live", "the past")
	p.click("#now")
	p.choose("speed", "0.01")
	p.until("slow", `hearsay.store.pace.speed === 0.01`)
	p.click("#pause")
	p.shows("#live", "slowed down")
	p.quiet()
}

func TestALessonHasAnAddressForEachMoment(t *testing.T) {
	l := start(t, 0, 2)
	p := l.open(desk)
	p.click("#lessons-open")
	p.shows("#lessons-course a", "A split brain heals")
	p.do(chromedp.Navigate(l.server.URL() + "?scenario=split-brain&seed=2&at=12&tab=state"))
	p.shows(".dot .value", "1.09 1.09 1.09 1.19 1.19 1.19")
	p.shows("#moment", "12.000000 s")
	p.shows("#mark-labels button", "repaired")
	eval[bool](p, `(async () => {
		while (hearsay.replay.store.tables.topics[0].versions[0].peers.length === 3) {
			await hearsay.replay.go((await hearsay.lab.frames(hearsay.replay.at, 1, { skip: ["PING", "PONG", "ROOT", "HEARSAY", "note", "DONE", "SHUFFLE", "SHUFFLEREPLY"] })).after);
		}
		return true;
	})()`)
	p.click("#tab-frames")
	p.until("in the address", `location.search.includes("tab=frames") && !location.search.includes("at=12&")`)
	const seen = `[...document.querySelectorAll(".dot .value, .packet .label, .now")].map((e) => e.textContent).join()`
	p.until("one peer further", `[...document.querySelectorAll(".dot .value")].filter((e) => e.textContent === "1.19").length === 4 && document.querySelector(".packet") !== null`)
	before := eval[string](p, seen)
	p.do(chromedp.Navigate(eval[string](p, `location.href`) + "&type=large"))
	p.until("the same", fmt.Sprintf(`%s === %q`, seen, before))
	if size := eval[float64](p, `parseFloat(getComputedStyle(document.body).fontSize)`); size < 19 {
		t.Errorf("large type has %v px", size)
	}
	p.do(chromedp.Navigate(l.server.URL() + "?scenario=none"))
	p.shows("#empty", "choose one of")
	p.quiet("404")
}

func TestPeersThatLackAMessageForOneReasonShareALine(t *testing.T) {
	l := start(t, 0, 4)
	l.meshed()
	must(t, l.fleet.Do(t.Context(), fleet.Split([]int{1, 2}, []int{3, 4})))
	l.say(1, "for one side")
	p := l.open(desk)
	p.details("peer-3, peer-4 the network between")
	p.quiet()
}

func TestKeptUntilHasTheDay(t *testing.T) {
	l := start(t, 0, 3)
	l.meshed()
	must(t, l.fleet.Do(t.Context(), fleet.Of(fleet.Isolate, 3)))
	l.say(1, "for later")
	p := l.open(desk)
	p.details("kept for it by 2 peers until " + l.fleet.Now().Local().Format("Mon 2 Jan "))
	p.quiet()
}

// A frame may take 16 ms. The processor time of the page's thread does not depend on what else the machine does.
func TestAHundredPeersLeaveTimeForSixtyFrames(t *testing.T) {
	l := start(t, 0, 100)
	l.meshed()
	for i := range 8 {
		l.post(1+i, keep(fmt.Sprint("prices/", i), "1"))
	}
	p := l.open(desk)
	p.drawn(100)
	if _, err := chromedp.Call(p.ctx, performance.Enable, performance.EnableParams{TimeDomain: "threadTicks"}); err != nil {
		t.Fatal(err)
	}
	p.click("#traffic")
	for _, tab := range strings.Fields("messages state frames") {
		p.click("#tab-" + tab)
		p.sleep(2 * time.Second)
		began, worked := time.Now(), p.work()
		rate := p.rate(3 * time.Second)
		worked = p.work() - worked
		frames := rate * time.Since(began).Seconds()
		// Lists and diagrams are drawn by the clock, so a slow machine has more of their work in each frame.
		t.Logf("%s: %.0f frames a second, each %.1f ms of a core", tab, rate, 1000*worked/frames)
		if rate >= 10 && 1000*worked/frames > 16 {
			t.Errorf("%s: a frame takes %.1f ms", tab, 1000*worked/frames)
		}
	}
	p.quiet()
}

// TestPicturesOfALesson shows the state of a split brain, and the frames of a graft.
func TestPicturesOfALesson(t *testing.T) {
	if *pictures == "" {
		t.Skip("no -pictures FOLDER")
	}
	l := start(t, 0, 1)
	p := l.open(screen{width: 1280, height: 740})
	p.do(chromedp.Navigate(l.server.URL() + "?scenario=split-brain&at=12&tab=state"))
	p.shows("#state-values .about", "diverged")
	p.sleep(3 * time.Second)
	p.keep("state")
	p.do(chromedp.Navigate(l.server.URL() + "?scenario=graft&tab=frames"))
	p.shows("#lesson-part", "1 of")
	for eval[bool](p, `document.querySelector("#flights .kind-repair.arrived") === null`) {
		p.step(1)
	}
	p.step(1)
	p.sleep(3 * time.Second)
	p.keep("frames")
	p.quiet()
}
