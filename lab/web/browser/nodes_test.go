//go:build unix

package browser

import (
	"fmt"
	"os"
	"os/exec"
	"testing"

	"hearsay/lab/engine"
)

// startNodes starts a lab of six nodes, of a class in the lab's testdata/nodes.py.
func startNodes(t *testing.T, class string) *lab {
	t.Helper()
	if _, err := exec.LookPath("python3"); err != nil && os.Getenv("CI") == "" {
		t.Skip("python3 is not installed")
	}
	e, err := engine.New(t.Context(), engine.Config{Node: "python3 ../../testdata/nodes.py " + class})
	if err != nil {
		t.Fatal(err)
	}
	return startWith(t, 0, 6, e.Watch, e.Fleet)
}

func (p *page) showsText(id, text string) {
	p.t.Helper()
	p.until(text, fmt.Sprintf(`document.getElementById(%q)?.innerText.includes(%q)`, id, text))
}

// stepThrough holds the network, broadcasts at n0, delivers its two messages, and opens the first.
func (p *page) stepThrough() {
	p.t.Helper()
	p.drawn(6)
	p.click("#pause")
	p.showsText("nodes-held", "own timers run on")
	p.click("#tab-frames")
	p.click("#say button")
	for step, want := range []struct {
		held   string
		flying int
	}{{"h!!!!!", 2}, {"hh!!!!", 3}, {"hh!h!!", 3}} {
		if step > 0 {
			p.click("#step-on")
		}
		p.until(want.held, fmt.Sprintf(`hearsay.store.grid?.rows[0]?.held === %q`, want.held))
		p.until("drawn under way", fmt.Sprintf(`document.querySelectorAll("#flights .flying").length === %d`, want.flying))
		p.until("one row for each step", fmt.Sprintf(`document.querySelectorAll(".packet.arrived").length === %d`, step))
	}
	// Dots are drawn anew while the picture settles, so one script finds a dot and clicks on it.
	p.until("a dot takes a click", `[...document.querySelectorAll("#flights .flying circle")].some((dot) => {
		const box = dot.getBoundingClientRect();
		const onTop = document.elementFromPoint(box.x + box.width / 2, box.y + box.height / 2) === dot;
		return onTop && dot.dispatchEvent(new Event("click", { bubbles: true }));
	})`)
	p.showsText("detail", "under way")
	eval[bool](p, `document.querySelector(".packet.arrived").dispatchEvent(new Event("click"))`)
	p.showsText("detail", "n0 to n1")
	p.showsText("detail", `"type": "gossip", "values": [7000001]`)
}

func TestNodesAreSteppedAndTheirTextStaysText(t *testing.T) {
	const markup = "<img src=x onerror=alert(1)>"
	p := startNodes(t, "Markup").open(desk)
	p.stepThrough()
	p.showsText("detail", markup)
	p.showsText("problems", "n0 wrote a line that is no JSON object, `"+markup)
	p.click("#pause")
	p.showsText("figure-last", "5/5")
	p.showsText("problems", "likewise 5 other nodes") // from now on the button stays
	p.click("#problems button")
	p.showsText("stderr", "my neighbors are ['n1', 'n3']\n"+markup)
	p.click("#do-restart")
	p.showsText("stderr", "started again")
	p.until("without its value", `hearsay.store.grid.rows[0].held === "!hhhhh"`)
	if eval[int](p, `document.images.length`) != 0 {
		t.Error("a node's text has become markup")
	}
	p.quiet()
}

func TestPicturesOfNodes(t *testing.T) {
	if *pictures == "" {
		t.Skip("no -pictures FOLDER")
	}
	p := startNodes(t, "Flood").open(desk)
	p.stepThrough()
	p.until("the links are no longer new", `document.querySelector('[data-key="new"]').hidden`)
	p.keep("node")
}
