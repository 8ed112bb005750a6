//go:build unix

package browser

import (
	"flag"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/internal/testkit"
	"hearsay/lab/internal/engine"
)

var lookAt = flag.String("look", "", "a folder for pictures of the tests of nodes")

// nodeCommand runs a class in the lab's testdata/nodes.py.
func nodeCommand(t *testing.T, class string) string {
	t.Helper()
	testkit.NeedTool(t, "python3", "python3")
	return "python3 ../../../../testdata/nodes.py " + class
}

// startNodes starts a lab of six such nodes.
func startNodes(t *testing.T, class string) *lab {
	t.Helper()
	e, err := engine.New(t.Context(), engine.Config{Node: nodeCommand(t, class)})
	if err != nil {
		t.Fatal(err)
	}
	return startWith(t, 0, 6, e.Watch, e.Fleet)
}

func (p *page) showsText(id, text string) {
	p.t.Helper()
	p.until(text, fmt.Sprintf(`document.getElementById(%q)?.innerText.includes(%q)`, id, text))
}

func (p *page) count(selector string, want int) {
	p.t.Helper()
	p.until(fmt.Sprintf("%d of %s", want, selector), fmt.Sprintf(`document.querySelectorAll(%q).length === %d`, selector, want))
}

// look takes a picture for a person who works on the page, if -look names a folder.
func (p *page) look(name string) {
	p.t.Helper()
	if *lookAt != "" {
		time.Sleep(time.Second) // the dots settle
		p.picture(filepath.Join(*lookAt, name+".png"))
	}
}

// hasNoWordsForPeers reads each tab and the help, with their tooltips and the choices of their lists.
func (p *page) hasNoWordsForPeers() {
	p.t.Helper()
	text := eval[string](p, `(async () => {
		const own = (e) => [e.title, e.placeholder, e.ariaLabel, e.matches("select") && e.textContent];
		const read = () => [document.body.innerText, ...[...document.body.querySelectorAll("*")].filter((e) => e.checkVisibility()).flatMap(own)];
		const texts = [];
		for (const button of document.querySelectorAll("#tabs button:not([hidden]), #help-open")) {
			button.click();
			await new Promise((go) => setTimeout(go, 300));
			texts.push(...read());
		}
		document.getElementById("help").close();
		return texts.filter(Boolean).join("\n");
	})()`)
	found := regexp.MustCompile(`(?i).*(peer|probe|topic|disk|publish|\broot|mesh).*`).FindAllString(text, -1)
	slices.Sort(found)
	if len(found) > 0 {
		p.t.Errorf("a page for nodes says:\n%s", strings.Join(slices.Compact(found), "\n"))
	}
}

// stepThrough holds the network, broadcasts at n0, delivers its two messages, and opens the first.
func (p *page) stepThrough() {
	p.t.Helper()
	p.drawn(6)
	p.click("#pause")
	p.showsText("nodes-held", "own timers keep running")
	p.click("#tab-frames")
	p.click("#say button")
	// Two steps leave equally many dots in flight, so only their numbers show that the picture is new.
	const flying = `[...document.querySelectorAll("#flights .flying")].map((dot) => dot.dataset.n)`
	drawnBefore := ""
	for step, want := range []struct {
		held   string
		flying int
	}{{"h!!!!!", 2}, {"hh!!!!", 3}, {"hh!h!!", 3}} {
		if step > 0 {
			p.click("#step-on")
		}
		p.until(want.held, fmt.Sprintf(`hearsay.store.grid?.rows[0]?.held === %q`, want.held))
		p.until("drawn under way", fmt.Sprintf(`%[1]s.length === %[2]d && %[1]s.join() !== %[3]q`, flying, want.flying, drawnBefore))
		drawnBefore = eval[string](p, flying+".join()")
		p.until("one row for each step", fmt.Sprintf(`document.querySelectorAll(".packet.arrived").length === %d`, step))
	}
	// Dots are drawn anew while the picture settles, so one script finds a dot and clicks on it.
	p.until("a dot takes a click", `[...document.querySelectorAll("#flights .flying circle")].some((dot) => {
		const box = dot.getBoundingClientRect();
		const onTop = document.elementFromPoint(box.x + box.width / 2, box.y + box.height / 2) === dot;
		return onTop && dot.dispatchEvent(new Event("click", { bubbles: true }));
	})`)
	p.showsText("detail", "in flight")
	eval[bool](p, `document.querySelector(".packet.arrived").dispatchEvent(new Event("click"))`)
	p.showsText("detail", "n0 to n1")
	p.showsText("detail", `"type": "gossip", "values": [7000001]`)
}

func TestNodesAreSteppedAndTheirTextStaysText(t *testing.T) {
	const markup = "<img src=x onerror=alert(1)>"
	p := startNodes(t, "Markup").open(desk)
	p.stepThrough()
	p.showsText("detail", markup)
	p.showsText("problems", "n0 wrote a line that is not a JSON object, `"+markup)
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

func TestAGridOfNodesCountsWhatItLacksAtOnce(t *testing.T) {
	p := startNodes(t, "Logs").open(desk)
	p.drawn(6)
	p.showsText("dots", "n0\nn1\nn2\nn3\nn4\nn5")
	const inRows = `[1, 2, 3, 4, 5, 6].map((n) => hearsay.layout.places.get(n)).every((p, i, all) =>
		p.x === all[i % 3].x && p.y === all[i - (i % 3)].y && (i % 3 === 0 || p.x > all[i - 1].x) && (i < 3 || p.y > all[0].y))`
	p.until("a grid", inRows)
	p.click("#cut-do")
	p.until("in two colours", `new Set(hearsay.layout.cells.map((c) => c.part)).size === 2`)
	p.until("still a grid", inRows)
	p.click("#say button")
	p.showsText("cell-lost", "lacking\n3")
	p.click(dot(1))
	p.showsText("stderr-reads", "about the client's reads")
	p.showsText("stderr", `"type": "broadcast"`)
	if text := eval[string](p, `document.getElementById("stderr").innerText`); strings.Contains(text, "read") {
		t.Errorf("the standard error has reads:\n%s", text)
	}
	p.look("grid")
	p.hasNoWordsForPeers()
	p.press("\x1b")
	p.click("#tab-messages")
	p.click("#list button")
	p.showsText("detail", "Not received by")
	p.hasNoWordsForPeers()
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
