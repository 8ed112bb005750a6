package browser

import (
	"regexp"
	"testing"

	"hearsay/lab/internal/fleet"
)

func TestRowsShowNoCodeWords(t *testing.T) {
	l := start(t, 0, 4)
	l.settled(4)
	p := l.open(desk)
	p.drawn(4)
	must(t, l.fleet.Do(t.Context(), fleet.Of(fleet.Kill, 1, 2)))
	p.click("#tab-heals")
	p.shows("#list", "no peer left to dial")
	must(t, l.fleet.Do(t.Context(), fleet.Of(fleet.Start, 1, 2)))
	p.drawn(4)
	l.meshed()
	codeWords := regexp.MustCompile(`saturated|probed|other-root|new-peer|passive|heard|undefined|rooted|(kill|start|crash|silence|heal) \d|fault kill`)
	for _, tab := range []string{"heals", "discoveries", "events"} {
		p.click("#tab-" + tab)
		p.until("rows", `document.querySelector("#list .item.`+tab+`") !== null`)
		if text := eval[string](p, `document.body.innerText`); codeWords.MatchString(text) {
			t.Errorf("the tab %s says %q: %s", tab, codeWords.FindString(text), text)
		}
	}
	p.quiet()
}
