package browser

import (
	"fmt"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"hearsay/lab/internal/control"
	"hearsay/lab/internal/fleet"
	"hearsay/lab/internal/fleet/simfleet"
	"hearsay/lab/internal/watch"
)

func TestBackgroundTrafficIsOneClick(t *testing.T) {
	l := start(t, 0, 4)
	l.meshed()
	must(t, l.fleet.Do(t.Context(), fleet.Of(fleet.Kill, 2)))
	p := l.open(desk)
	p.drawn(3)
	p.click("#traffic")
	l.until("a message of each living peer", func(s *watch.State) bool {
		publishers := map[int]bool{}
		for _, m := range s.Messages {
			publishers[m.From] = true
		}
		return len(publishers) == 3
	})
	p.do(chromedp.SendKeys(chromedp.CSS("#say-text"), "mine"+kb.Enter))
	p.until("my message stays selected", `hearsay.route.account?.text === "mine" && hearsay.store.last("messages").n > hearsay.route.account.n + 1`)
	p.click("#traffic")
	// The page's timers run in order, so any further message would be sent before this one ends.
	sent := eval[int](p, `new Promise((done) => {
		let sent = 0;
		hearsay.lab.sendTraffic = async () => sent++;
		setTimeout(() => done(sent), 1200);
	})`)
	if sent > 0 {
		t.Errorf("%d messages were sent after the second click", sent)
	}
	p.quiet()
}

func TestCopiesFallWhenFloodingEnds(t *testing.T) {
	l := start(t, 0, 6)
	l.settled(6)
	p := l.open(desk)
	p.drawn(6)
	copies := func(id string) string { return fmt.Sprintf(`Number(document.getElementById(%q).textContent)`, id) }
	p.click("#broadcast-flood")
	p.until("flooding", `hearsay.lab.broadcast === "flood" && [...hearsay.store.links.values()].every((l) => l.eager)`)
	p.click("#traffic")
	p.until("many copies", copies("copies-flood")+" > 3 && "+copies("figure-copies")+" > 3")
	p.pickNewest()
	p.until("a message is selected", `hearsay.route.account !== null`)
	eval[bool](p, `(hearsay.route.go(Infinity), true)`)
	p.until("copies are counted at the peers", `[...document.querySelectorAll(".dot .badge")].some((b) => /^×[2-5]$/.test(b.textContent))`)
	p.click("#broadcast-plumtree")
	p.until("one copy", copies("copies-plumtree")+" === 1 && "+copies("figure-copies")+" === 1 && "+copies("copies-flood")+" > 3")
	p.quiet()
}

func TestWhatExpiredIsShown(t *testing.T) {
	flags := map[string]string{"retain": "2s"}
	var options watch.Options
	options.Model.Peers(flags)
	w, err := watch.New(options)
	must(t, err)
	c, err := simfleet.Config(fleet.Config{Flags: flags}, 1)
	must(t, err)
	l := serve(t, 6, control.Config{Fleet: simfleet.Live(c, w.Take), Watch: w, Name: "test"}, "")
	l.settled(6)
	p := l.open(desk)
	p.drawn(6)
	must(t, l.fleet.Do(t.Context(), fleet.Of(fleet.Isolate, 5, 6)))
	l.until("apart for good", func(s *watch.State) bool { return s.Faults[len(s.Faults)-1].Healed > 0 })
	l.say(1, "too late")
	p.pick("too late")
	p.marked("never", 5, 6)
	p.until("counted", `document.querySelector("#cell-expired.bad dd")?.textContent === "2" && document.getElementById("figure-lost").textContent === "0"`)
	p.until("listed", `document.querySelector("#list .item.chosen .took").textContent === "expired"`)
	p.quiet()
}

func TestAProbeDoesNotCountInTheHeader(t *testing.T) {
	l := start(t, 0, 6)
	l.settled(6)
	p := l.open(desk)
	p.drawn(6)
	l.traced(1, "mine", 5)
	p.click("#broadcast-flood")
	p.until("flooding", `hearsay.lab.broadcast === "flood" && [...hearsay.store.links.values()].every((l) => l.eager)`)
	_, err := l.server.Fault(t.Context(), control.FaultRequest{Order: fleet.Order{Fault: "kill", Peers: "6"}})
	must(t, err)
	p.until("the probe's copies", `[...hearsay.store.messages.values()].some((m) => m.probe && m.heard === 4 && m.traced && m.copies > 0)`)
	p.shows("#figure-peers", "5")
	p.sleep(time.Second) // the header is written twice a second
	if got := eval[string](p, `[...document.querySelectorAll("#figure-copies, #list .extra")].map((e) => e.textContent).join()`); got != "1.00,1" {
		t.Errorf("the header and the row have %s copies", got)
	}
	p.until("my message", `document.getElementById("figure-last").textContent.startsWith("5/5")`)
	p.quiet()
}
