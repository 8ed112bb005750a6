package browser

import (
	"fmt"
	"testing"

	"github.com/chromedp/chromedp"
)

// largestIsTheMesh waits until no part of the page has more room than the picture, and the page needs no scrolling.
func (p *page) largestIsTheMesh() {
	p.t.Helper()
	p.until("the mesh the largest thing", `(() => {
		const area = (e) => e.offsetWidth * e.offsetHeight;
		const stage = document.getElementById("stage");
		const { scrollWidth, scrollHeight } = document.documentElement;
		return scrollWidth <= innerWidth && scrollHeight <= innerHeight &&
			[...document.querySelectorAll("header, footer, main > *")].every((e) => area(e) <= area(stage));
	})()`)
}

// TestThePageAtAGlance is the one test of the page that a landing waits for. It looks as a teacher does: on a laptop, and on a projector.
func TestThePageAtAGlance(t *testing.T) {
	l := start(t, 0, 6)
	l.meshed()
	p := l.open(desk)
	for _, size := range []struct {
		width, height int64
		query         string
	}{{1366, 650, ""}, {1024, 768, "type=large"}} {
		p.do(chromedp.EmulateViewport(size.width, size.height))
		p.do(chromedp.Navigate(fmt.Sprint(l.server.URL(), "?", size.query)))
		p.drawn(6)
		p.largestIsTheMesh()
	}
	p.quiet()
}
