package browser

import (
	"testing"

	"hearsay/lab/internal/fleet"
	"hearsay/lab/internal/watch"
)

// clipped lists the texts of the side column that do not fit their boxes, and the bars that are not beneath their ruler.
const clipped = `(() => {
	const all = (selector) => [...document.querySelectorAll(selector)].filter((e) => e.checkVisibility());
	const overflows = (e) => e.scrollWidth > e.clientWidth + 1 || e.scrollHeight > e.clientHeight + 1;
	const found = all("#list .item > *, #detail .spans .line > *").filter(overflows).map((e) => e.textContent);

	const pen = new OffscreenCanvas(1, 1).getContext("2d");
	for (const e of all(".filter input")) {
		const { fontSize, fontFamily, paddingLeft } = getComputedStyle(e);
		pen.font = fontSize + " " + fontFamily;
		if (pen.measureText(e.placeholder).width > e.clientWidth - 2 * parseFloat(paddingLeft)) found.push(e.placeholder);
	}

	const left = (e) => Math.round(e.getBoundingClientRect().left);
	if (all("#detail .lane").some((e) => left(e) !== left(all("#detail .ticks")[0]))) found.push("a bar beside its ruler");
	return found;
})()`

// unclipped checks the layout, and that nothing in the lists and the details is cut off.
func (p *page) unclipped() {
	p.t.Helper()
	p.flawless()
	if found := eval[[]string](p, clipped); len(found) > 0 {
		p.t.Errorf("at a width of %d these are cut off: %q", eval[int](p, "innerWidth"), found)
	}
}

func TestListsAndDetailsAreNotCutOff(t *testing.T) {
	l := start(t, 0, 6)
	l.meshed()
	l.say(1, "hello")
	must(t, l.fleet.Do(t.Context(), fleet.Of(fleet.Kill, 6)))
	l.until("healed", func(s *watch.State) bool { return len(s.Heals) > 0 })
	p := l.open(screen{width: rooms[0].width, height: rooms[0].height, still: true})
	for _, r := range rooms {
		p.visit(l, r, "")
		p.drawn(5)
		p.pick("hello")
		p.shows("#detail .trace", "spans")
		p.unclipped()
		eval[bool](p, `(document.querySelector("#detail .trace button").click(), true)`)
		p.shows("#detail .spans", "peer-1")
		p.unclipped()

		p.click(dot(2))
		p.shows("#detail .links", "round trip")
		for _, tab := range []string{"events", "discoveries", "heals"} {
			p.click("#tab-" + tab)
			p.shows("#list .item."+tab, "peer-")
			p.unclipped()
		}
	}
	p.quiet()
}
