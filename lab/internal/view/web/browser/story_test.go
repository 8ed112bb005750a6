package browser

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"hearsay/lab/internal/fleet"
	"hearsay/lab/internal/view/news"
	"hearsay/lab/internal/watch"
)

const greeting = "hello from the lab"

// greet does what the lab's command does when the mesh has formed. It returns the greeting's
// account, and what the page is told.
func (l *lab) greet(peers int) (*watch.Account, watch.Welcome) {
	l.t.Helper()
	l.settled(peers)
	account := l.traced(1, greeting, peers-1)
	victim, ok := news.Victim(l.watch.State())
	if !ok {
		l.t.Fatal("no peer's death would lead to a new link")
	}
	welcome := watch.Welcome{
		Formed:   l.watch.TraceFormation(l.t.Context()),
		Greeting: account.ID,
		Victim:   victim.Number,
	}
	l.watch.Welcome(func(w *watch.Welcome) { *w = welcome })
	return account, welcome
}

// inkOf is an expression for the number of pixels that the resting picture has in a named color.
func inkOf(color string) string {
	return fmt.Sprintf(`(() => {
		const canvas = document.getElementById("links");
		const copy = new OffscreenCanvas(canvas.width, canvas.height).getContext("2d", { willReadFrequently: true });
		copy.drawImage(canvas, 0, 0);
		const { data } = copy.getImageData(0, 0, canvas.width, canvas.height);
		const want = hearsay.scene.colors.%s.match(/\w\w/g).map((hex) => parseInt(hex, 16));
		let pixels = 0;
		for (let i = 0; i < data.length; i += 4) {
			if (data[i + 3] > 200 && want.every((value, k) => Math.abs(data[i + k] - value) < 4)) pixels++;
		}
		return pixels;
	})()`, color)
}

// showsFault waits until the resting picture has a kill's broken and new links, and nothing moves.
func (p *page) showsFault(victim int) {
	p.t.Helper()
	p.shows("#headline-title", fmt.Sprintf("peer-%d was killed", victim))
	p.until("past the time for which any link looks new",
		`[...hearsay.store.links.values()].every((l) => performance.now() - l.born > 3000)`)
	p.until("broken and new links", inkOf("dying")+" > 100 && "+inkOf("fresh")+" > 100")
	p.shows("#legend", "broken link")
	p.shows("#legend", "new link")
}

func TestTheFirstViewTellsTheStory(t *testing.T) {
	l := start(t, 0, 6)
	account, welcome := l.greet(6)
	p := l.open(screen{width: 1440, height: 900})
	p.shows("#headline", "“"+greeting+"”")
	p.shows("#headline-text", "Sent by peer-1. It reached all 5 other peers in")
	p.shows(dot(1)+" .said", greeting)
	p.arrowheads("pulse", 2, 3, 4, 5, 6)
	p.counts("#detail .tree li", 6)
	p.shows("#advice", fmt.Sprintf("Click peer-%d and kill it", welcome.Victim))
	for selector, want := range map[string]string{
		"#jaeger":          l.traces.URL(),
		"#headline-trace":  l.traces.URL() + "trace/" + account.Trace,
		"#headline-formed": l.traces.URL() + "trace/" + welcome.Formed,
	} {
		if got := p.link(selector); got != want {
			t.Errorf("%s leads to %s, want %s", selector, got, want)
		}
	}
	for _, row := range account.Tree[1:] {
		p.until("the hop of "+row.Name, fmt.Sprintf(
			`hearsay.story.path.some((a) => a.from === %d && a.to === %d && a.hop === %d)`, row.From, row.Peer, row.Depth))
	}

	// The greeting travels more than once, and the legend names it only meanwhile.
	const travels = `hearsay.scene.pulses.moving && !document.querySelector('[data-key="pulse"]').hidden`
	const rests = `!hearsay.scene.pulses.moving && document.querySelector('[data-key="pulse"]').hidden`
	for range 2 {
		p.until("on its way", travels)
		p.until("at rest", rests)
	}
	idle := regexp.MustCompile(`1\s+part|0\s+lost|\d× slower|1\.00|healed`)
	text := eval[string](p, `[".bar", "#stage", ".hands", ".side"].map((s) => document.querySelector(s).innerText).join()`)
	if idle.MatchString(text) {
		t.Errorf("the page shows %q: %s", idle.FindString(text), text)
	}
	p.flawless()
	p.quiet()
}

// contrasts lists the contrast ratios of the peers' numbers, and of the texts around the picture.
const contrasts = `(() => {
	const pen = new OffscreenCanvas(1, 1).getContext("2d", { willReadFrequently: true });
	const luminance = (color) => {
		pen.fillStyle = color;
		pen.fillRect(0, 0, 1, 1);
		const linear = (c) => (c <= 0.04045 ? c / 12.92 : ((c + 0.055) / 1.055) ** 2.4);
		const [r, g, b] = [...pen.getImageData(0, 0, 1, 1).data].map((c) => linear(c / 255));
		return 0.2126 * r + 0.7152 * g + 0.0722 * b;
	};
	const behind = (e) => {
		const color = getComputedStyle(e).backgroundColor;
		return color === "rgba(0, 0, 0, 0)" ? behind(e.parentElement) : color;
	};
	const texts = ".dot .number, #headline :is(h2, p, a), #advice, #advice b, .bar > :is(a, p, button), #legend";
	return Object.fromEntries([...document.querySelectorAll(texts)].map((e) => {
		const ground = behind(e.matches(".number") ? e.previousElementSibling : e);
		const [dark, light] = [getComputedStyle(e).color, ground].map(luminance).sort((a, b) => a - b);
		return [e.textContent.trim().slice(0, 30), (light + 0.05) / (dark + 0.05)];
	}));
})()`

func TestAPeerHasOneLegibleColorEverywhere(t *testing.T) {
	const peers = 12
	l := start(t, 0, peers)
	l.greet(peers)
	for _, dark := range []bool{false, true} {
		p := l.open(screen{width: 1440, height: 900, dark: dark, still: true})
		p.counts("#detail .tree .run", peers)
		p.counts("#headline a", 2)
		colors := eval[[][2]string](p, `[...document.querySelectorAll(".dot")].map((dot) =>
			[dot.querySelector(".disc"), document.querySelector('#detail [data-peer="' + dot.dataset.n + '"] .run')]
				.map((e) => getComputedStyle(e).backgroundColor))`)
		seen := map[string]bool{}
		for i, c := range colors {
			if c[0] != c[1] || seen[c[0]] {
				t.Errorf("peer %d is %s and its hop is %s, want one color that no other peer has", i+1, c[0], c[1])
			}
			seen[c[0]] = true
		}
		for text, ratio := range eval[map[string]float64](p, contrasts) {
			if ratio < 4.5 { // WCAG's level AA
				t.Errorf("%q has a contrast of %.1f (dark: %v)", text, ratio, dark)
			}
		}
		if eval[bool](p, `hearsay.scene.pulses.moving`) {
			t.Error("the greeting travels although motion is to be reduced")
		}
		p.quiet()
	}
}

func TestAFaultStaysInThePictureUntilTheNextAction(t *testing.T) {
	l := start(t, 0, 6)
	_, welcome := l.greet(6)
	var neighbors []int
	for _, link := range l.watch.State().Links {
		if link.From == welcome.Victim || link.To == welcome.Victim {
			neighbors = append(neighbors, link.From+link.To-welcome.Victim)
		}
	}
	slices.Sort(neighbors)
	p := l.open(desk)
	p.drawn(6)
	must(t, l.fleet.Do(t.Context(), fleet.Of(fleet.Kill, welcome.Victim)))
	p.showsFault(welcome.Victim)

	// A page that opens after the kill shows the same, and the fault's steps.
	p.do(chromedp.Navigate(l.url))
	p.showsFault(welcome.Victim)
	p.shows("#detail .spans", fmt.Sprint("lost peer-", welcome.Victim))
	ends := eval[[]int](p, fmt.Sprintf(`hearsay.scene.broken().map((l) => l.from + l.to - %d).sort()`, welcome.Victim))
	if !slices.Equal(ends, neighbors) {
		t.Errorf("the broken links lead to %v, want %v", ends, neighbors)
	}

	// The picture marks the links that the fault's trace has, and none that came for another reason.
	p.until("the trace is read", `hearsay.story.opened?.links`)
	marked := eval[[]string](p, `[...hearsay.store.links.values()]
		.filter((l) => hearsay.story.isNew({ ...l, since: Infinity }))
		.map((l) => "peer-" + l.from + " dialled peer-" + l.to + ": linked").sort()`)
	dials := eval[[]string](p, `[...document.querySelectorAll("#detail .step")]
		.map((e) => e.textContent).filter((text) => text.endsWith(": linked")).sort()`)
	if len(marked) == 0 || !slices.Equal(marked, dials) {
		t.Errorf("the picture marks %q, and the trace has %q", marked, dials)
	}

	p.do(chromedp.SendKeys(chromedp.CSS("#say-text"), "still here"+kb.Enter))
	p.shows("#headline", "“still here”")
	p.until("a path, and no fault", inkOf("pulse")+" > 100 && "+inkOf("dying")+" + "+inkOf("fresh")+" === 0")
	p.shows("#detail h2", "still here")
	p.quiet()
}

func TestTheDetailsFollowTheNextFaultAfterASelectedPeerHasDied(t *testing.T) {
	l := start(t, 0, 6)
	l.settled(6)
	p := l.open(desk)
	p.drawn(6)
	p.click(dot(3))
	for _, victim := range []int{3, 5} {
		must(t, l.fleet.Do(t.Context(), fleet.Of(fleet.Kill, victim)))
		p.shows("#detail h2", fmt.Sprintf("peer-%d was killed", victim))
	}
	p.quiet()
}

func TestTheFirstViewFitsAnyMeshOnAPhone(t *testing.T) {
	for peers, title := range map[int]string{1: "One peer", 6: greeting, 20: greeting} {
		t.Run(fmt.Sprint(peers), func(t *testing.T) {
			l := start(t, 0, peers)
			if peers > 1 {
				l.greet(peers)
			}
			p := l.open(screen{width: 390, height: 844, phone: true, still: true})
			p.shows("#headline-title", title)
			p.readable()
			p.shows("#advice", "Try next")
			outside := eval[[]string](p, `[...document.querySelectorAll(".bar > *, #headline *, .disc, #advice, #say")].filter((e) => {
				const box = e.getBoundingClientRect();
				return box.left < 0 || box.right > 390 || box.bottom > document.getElementById("replay").getBoundingClientRect().top;
			}).map((e) => e.id || e.className)`)
			if len(outside) > 0 {
				t.Errorf("not on the first screen: %s", strings.Join(outside, ", "))
			}
			p.quiet()
		})
	}
}
