package browser

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"hearsay/internal/quantity"
	"hearsay/lab/internal/control"
	"hearsay/lab/internal/fleet"
)

// TestTooManyPages has others take all the room there is, and wants a page to be told so, and to come in when one goes.
func TestTooManyPages(t *testing.T) {
	l := start(t, 0, 2)
	l.meshed()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	for {
		r, err := http.NewRequestWithContext(ctx, http.MethodGet, l.server.URL()+"api/stream", nil)
		if err != nil {
			t.Fatal(err)
		}
		resp, err := http.DefaultClient.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		defer resp.Body.Close()
		if resp.StatusCode != http.StatusOK {
			break
		}
	}
	p := l.open(desk)
	p.until("told why", `document.getElementById("live").textContent.includes("too many pages are open")`)
	cancel()
	p.until("in", `document.getElementById("live").textContent === "● live"`)
	p.quiet("503")
}

// TestDeepTree wants the names of a deep tree to be there in full.
func TestDeepTree(t *testing.T) {
	l := start(t, 0, 2)
	l.meshed()
	p := l.open(desk)
	p.drawn(2)
	l.say(1, "two  blanks")
	p.until("said", `document.querySelectorAll("#list .item").length === 1`)
	eval[bool](p, `(() => {
		const explain = hearsay.lab.explain.bind(hearsay.lab);
		hearsay.lab.explain = async (id) => {
			const a = await explain(id);
			a.tree = Array.from({ length: 13 }, (_, i) => ({ depth: i, peer: 38 + i, name: "peer-" + (38 + i), from: 37 + i, at_ms: i, how: i ? "eager" : "published", hops: i }));
			return a;
		};
		return true;
	})()`)
	p.click("#list .item")
	p.until("a tree", `document.querySelectorAll("#detail .tree li").length === 13`)
	cut := eval[int](p, `[...document.querySelectorAll("#detail .tree .name")].filter((n) => n.scrollWidth > n.clientWidth).length`)
	if cut > 0 {
		t.Errorf("%d names are cut off", cut)
	}
	if text := eval[string](p, `document.querySelector("#list .item .text").innerText + document.querySelector("#detail h2").innerText`); text != "two  blankstwo  blanks" {
		t.Errorf("blanks are lost: %q", text)
	}
	p.quiet()
}

// TestDeadOfTheOtherSide has one die, and then a cut between the living: who is dead stands with its own side.
func TestDeadOfTheOtherSide(t *testing.T) {
	l := start(t, 0, 6)
	l.warm()
	if err := l.fleet.Do(t.Context(), fleet.Of(fleet.Kill, 6)); err != nil {
		t.Fatal(err)
	}
	if err := l.fleet.Do(t.Context(), fleet.Split([]int{1, 2, 3}, []int{4, 5, 6})); err != nil {
		t.Fatal(err)
	}
	p := l.open(desk)
	p.drawn(5)
	p.until("two sides", `hearsay.layout.cells.length === 2`)
	if !eval[bool](p, `hearsay.layout.cells.some((c) => c.peers.includes(6) && c.peers.includes(4) && c.peers.includes(5))`) {
		t.Errorf("the sides are %s", eval[string](p, `JSON.stringify(hearsay.layout.cells.map((c) => c.peers))`))
	}
	p.shows("#headline", "Each side is whole")
	p.until("told what the areas are", `document.getElementById("wrong").innerText.includes("no message passes between the areas")`)
	p.quiet()
}

// What goes on is on the page, and what the lab itself says is marked.
func TestChurnIsSeen(t *testing.T) {
	l := start(t, 0, 6)
	l.warm()
	p := l.open(desk)
	p.drawn(6)
	rate := quantity.Rate(5)
	_, err := l.server.Fault(t.Context(), control.FaultRequest{Order: fleet.Order{Fault: "churn"}, Rate: &rate, For: "2s"})
	must(t, err)
	p.until("told", `document.getElementById("wrong").innerText.includes("random peers are killed, 5/s")`)
	p.until("told no more", `!document.getElementById("wrong").innerText.includes("random peers")`)
	p.until("a probe that is not listed", `[...hearsay.store.messages.values()].some((m) => m.probe) && !document.getElementById("list").innerText.includes("are you there")`)
	p.choose("kind", "the lab's probes")
	p.until("a question of the lab's", `document.querySelector("#list .item .who")?.innerText === "lab"`)
	p.quiet()
}

// The past does not know what came later: who heard a message then, who was killed, and what was said.
func TestThePastDoesNotKnowTheFuture(t *testing.T) {
	l := start(t, 0, 6)
	l.warm()
	p := l.open(desk)
	p.drawn(6)
	must(t, l.fleet.Do(t.Context(), fleet.Of(fleet.Isolate, 4, 5)))
	l.say(1, "not for all")
	p.until("three of them", `document.getElementById("figure-last").textContent.startsWith("3/5")`)
	then := eval[float64](p, `hearsay.store.last("messages").at + 400`)
	p.until("a while later", `hearsay.store.at > hearsay.store.last("messages").at + 800`)
	must(t, l.fleet.Do(t.Context(), fleet.Of(fleet.Kill, 5)))
	must(t, l.fleet.Do(t.Context(), fleet.Of(fleet.Heal)))
	p.until("all that are left", `document.getElementById("figure-last").textContent.startsWith("4/4")`)
	l.say(1, "of the future")
	p.until("the newest", `document.getElementById("detail").innerText.includes("of the future")`)
	p.until("one ring at rest", `hearsay.layout.cells.length < 2 && !hearsay.layout.pending`)
	p.readable() // a click misses a dot that is on its way back into the ring
	p.click(dot(5))
	p.shows("#detail h2", "peer-5")
	p.until("that it is dead", `document.getElementById("detail").innerText.includes("killed")`)

	eval[bool](p, fmt.Sprintf(`(hearsay.replay.go(%f), true)`, then))
	p.until("what was known then", `document.getElementById("figure-last").textContent.startsWith("3/5")`)
	p.until("that it lived", `document.getElementById("detail").innerText.includes("runs")`)
	p.press("\x1b")
	p.until("the newest of then", `document.getElementById("detail").innerText.includes("received by 3 of 5")`)
	p.until("a list of then", `document.querySelector("#list .item").innerText.includes("3/5")`)
	p.click("#list .item")
	p.until("who lacked it", `[...document.querySelectorAll("#detail .missing b")].map((b) => b.textContent).join(", ") === "peer-4, peer-5"`)
	if text := eval[string](p, `document.body.innerText`); strings.Contains(text, "of the future") {
		t.Errorf("the past shows what was said later: %s", text)
	}

	// The bar is as long as the past that the lab keeps, and not as what the page holds.
	p.do(chromedp.Evaluate[chromedp.Void](`{
		const replay = hearsay.lab.replay.bind(hearsay.lab);
		hearsay.lab.replay = async (...of) => ({ ...(await replay(...of)), oldest: hearsay.store.at - 300000 });
	}`))
	p.press("\x1bl")
	p.until("five minutes", `hearsay.replay.live && hearsay.replay.reach >= 300000`)
	p.quiet()
}
