package browser

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"hearsay/internal/core/wire"
	"hearsay/lab/internal/fleet"
	"hearsay/lab/internal/watch"
)

func (l *lab) post(from int, p fleet.Post) {
	l.t.Helper()
	if _, err := fleet.Send(l.t.Context(), l.fleet, from, p); err != nil {
		l.t.Fatal(err)
	}
}

// listsTopics waits until the list has messages of these topics, the newest first.
func (p *page) listsTopics(topics ...string) {
	p.t.Helper()
	const listed = `[...document.querySelectorAll("#list .item .topic")].map((e) => e.textContent).join("|")`
	p.until(fmt.Sprint("listed: ", topics), fmt.Sprintf(`%s === %q`, listed, strings.Join(topics, "|")))
}

func (p *page) filterTopics(filter string) {
	p.t.Helper()
	p.do(chromedp.Evaluate[chromedp.Void](`document.getElementById("topics").select()`))
	p.do(chromedp.SendKeys(chromedp.CSS("#topics"), filter))
}

func (p *page) details(texts ...string) {
	p.t.Helper()
	for _, text := range texts {
		p.until("in the details: "+text, fmt.Sprintf(`document.getElementById("detail").innerText.includes(%q)`, text))
	}
}

func TestTopicsAreSentShownAndFiltered(t *testing.T) {
	l := start(t, 0, 3)
	l.meshed()
	p := l.open(desk)
	p.drawn(3)
	p.until("speakers", `document.querySelector("#say-from option") !== null`)
	l.say(1, "plain")
	p.until("said", `document.querySelectorAll("#list .item").length === 1`)
	l.post(2, fleet.Post{Topic: "alerts/eu", Headers: []wire.Header{{Key: "level", Value: "high"}}, Text: []byte("door open")})
	p.listsTopics("alerts/eu", "")
	p.do(chromedp.SendKeys(chromedp.CSS("#say-topic"), "prices/eu/milk"))
	p.click("#say-keep")
	p.do(chromedp.SendKeys(chromedp.CSS("#say-text"), "1.19"+kb.Enter))
	p.listsTopics("prices/eu/milk", "alerts/eu", "")
	p.details("sets the value of prices/eu/milk")
	if values, err := l.fleet.(fleet.Keeper).Values(t.Context(), 1); err != nil || len(values) != 1 || values[0].Text != "1.19" {
		t.Errorf("the values are %+v, %v", values, err)
	}

	p.filterTopics("+/eu")
	p.listsTopics("alerts/eu")
	p.click("#list .item")
	p.details("topic alerts/eu", "level=high")
	p.filterTopics("prices/e+")
	p.until("told what is wrong", `document.querySelector("#list .none")?.textContent.includes("must stand alone in its level") ?? false`)
	p.filterTopics("#")
	p.listsTopics("prices/eu/milk", "alerts/eu")

	p.do(chromedp.SendKeys(chromedp.CSS("#say-text"), kb.Enter))
	p.until("asked", `document.getElementById("sure").open`)
	p.click("#sure-yes")
	p.until("deleted", `document.querySelector("#list .item .text").textContent === "(deleted)"`)
	p.quiet()
}

func TestThePageFiltersAsThePeersDo(t *testing.T) {
	p := start(t, 0, 2).open(desk)
	p.drawn(2)
	topics := []string{"", "a", "a/", "/a", "a/b", "a//b", "a/b/c", "ab", "$a", "$a/b", "/"}
	filters := slices.Concat(topics[1:], strings.Fields("# + +/+ +/# a/# a/+ a/+/b a/+/# /# /+ $a/# +/b a# a/b+ #/a a/#/b ++"))
	for _, text := range filters {
		filter, err := wire.ParseFilter(text)
		want := slices.DeleteFunc(slices.Clone(topics), func(topic string) bool { return !filter.Match(topic) })
		if err != nil {
			want = []string{"refused"}
		}
		got := eval[[]string](p, fmt.Sprintf(`import("/static/js/topics.js").then((m) =>
			m.wrongFilter(%[1]q) ? ["refused"] : %[2]q.split(" ").filter((topic) => m.matches(%[1]q, topic)))`, text, strings.Join(topics, " ")))
		if !slices.Equal(got, want) {
			t.Errorf("%s selects %q, want %q", text, got, want)
		}
	}
}

func TestHostileTopicsAndHeadersAreInert(t *testing.T) {
	l := start(t, 0, 2)
	l.meshed()
	p := l.open(desk)
	p.do(chromedp.Evaluate[chromedp.Void](`window.hacks = 0; window.hacked = () => { window.hacks++; }`))
	p.drawn(2)
	for i, topic := range []string{names[0], names[1], strings.Repeat("W", wire.MaxTopic)} {
		l.post(1, fleet.Post{Topic: topic, Keep: true, Headers: []wire.Header{{Key: names[3], Value: texts[2] + texts[4]}}, Text: fmt.Append(nil, "text ", i)})
		p.details(fmt.Sprint("text ", i), `"><script>hacked()</script>=\u202etfel`)
		p.inert()
	}
	if strings.ContainsAny(eval[string](p, `document.body.innerText`), "\u202e\u2028") {
		t.Error("characters that reorder a line are shown as they are")
	}
	p.quiet()
}

func TestTheBlackoutButtonAsksAndThePeersComeBack(t *testing.T) {
	w, f := simulated(t)
	f.GiveDisks()
	l := startWith(t, 0, 4, w, f)
	l.meshed()
	p := l.open(desk)
	p.drawn(4)
	runs := func(want ...int) {
		t.Helper()
		l.until(fmt.Sprint("in their runs ", want), func(s *watch.State) bool {
			return slices.EqualFunc(s.Peers, want, func(p watch.PeerView, run int) bool { return p.Alive && p.Run == run })
		})
		p.drawn(4)
	}
	p.until("able", `document.getElementById("blackout").getAttribute("aria-disabled") === "false"`)
	p.click("#blackout")
	p.until("asked", `document.getElementById("sure").open && document.getElementById("sure-what").textContent.includes("keep their data")`)
	p.click("#sure-yes")
	runs(2, 2, 2, 2)
	p.until("told that no peer is left", `[...hearsay.store.faults.values()].some((f) => f.what.startsWith("blackout") && f.text === "no peer is running any more")`)
	p.do(chromedp.Evaluate[chromedp.Void](fmt.Sprintf(`document.querySelector('%s').click()`, dot(3))))
	p.click("#blackout")
	runs(2, 2, 3, 2)
	p.quiet()
}

func TestAPeerThatIsDownIsShownToGetWhatIsSaved(t *testing.T) {
	w, f := simulated(t)
	f.GiveDisks()
	l := startWith(t, 0, 4, w, f)
	l.meshed()
	must(t, f.Do(t.Context(), fleet.Of(fleet.Kill, 4)))
	l.post(1, fleet.Post{Text: []byte("overnight")})
	p := l.open(desk)
	p.details("overnight", "peer-4 gets it when it returns: killed")
	p.quiet()
}
