//go:build unix

package browser

import (
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"hearsay/lab/internal/engine"
)

// openWorkload opens the page of three nodes of a class.
func openWorkload(t *testing.T, workload, class string) *page {
	t.Helper()
	e, err := engine.New(t.Context(), engine.Config{Node: nodeCommand(t, class), Workload: workload})
	must(t, err)
	p := startWith(t, 0, 3, e.Watch, e.Fleet).open(desk)
	p.count(".dot:not(.service)", 3)
	return p
}

func (p *page) send(text string) {
	p.t.Helper()
	p.do(chromedp.SendKeys(chromedp.CSS("#say-text"), text+"\r"))
}

func TestCountersDriftApartInACutAndMeetAgain(t *testing.T) {
	p := openWorkload(t, "g-counter", "CountsByGossip")
	p.send("2")
	p.showsText("reads-legend", "n2 reads 2")
	p.click("#cut-do")
	p.showsText("wrong", "The network is cut")
	p.send("5")
	p.showsText("figure-reads", "2 to 7")
	p.showsText("reads-legend", "acknowledged adds: 7\nn0 reads 7\nn1 reads 7\nn2 reads 2")
	p.count(".dot .value.same", 2)
	p.look("counter-cut")
	p.click("#heal")
	p.count(".dot .value.same", 3)
	p.count("#reads-chart path[data-n]", 4)
	p.count("#reads-chart .cut", 1)
	p.look("counter-healed")
	p.hasNoWordsForPeers()
	p.quiet()
}

func TestAServiceIsDrawnAsANode(t *testing.T) {
	p := openWorkload(t, "g-counter", "CountsInStore")
	p.showsText("dots", "seq-kv")
	p.count(".dot.service:not(.paused, .root, .unreachable)", 1)
	p.showsText("figure-peers", "3")
	p.click("#pause")
	p.showsText("nodes-held", "paused")
	p.click("#tab-frames")
	p.send("4")
	p.showsText("frames-box", "n0→seq-kv")
	p.until("drawn on its way", `document.querySelector("#flights .flying")`)
	p.click("#step-on")
	p.look("service")
	p.click(".dot.service")
	p.showsText("detail", "A key-value store")
	p.click("#pause")
	p.showsText("figure-reads", "4")
	p.quiet()
}

func TestAnEchoIsShownAsText(t *testing.T) {
	const markup = "<img src=x>"
	p := openWorkload(t, "echo", "Echo")
	p.send(markup)
	p.showsText("list", markup)
	p.showsText("dots", markup)
	p.showsText("outcome", "n0")
	p.count("img", 0)
	if figures := eval[string](p, `document.getElementById("figures").innerText`); strings.Join(strings.Fields(figures), " ") != "nodes 3" {
		t.Errorf("the header has figures that echo has not: %q", figures)
	}
	p.look("echo")
	p.hasNoWordsForPeers()
	p.quiet()
}

func TestIDsAreListed(t *testing.T) {
	p := openWorkload(t, "unique-ids", "IDs")
	p.click("#say button")
	p.count("#list .answers", 1)
	p.click("#say button")
	p.count("#list .answers", 2)
	p.showsText("list", `["n0",`)
	p.quiet()
}
