package browser

import (
	"strings"
	"testing"

	"github.com/chromedp/chromedp/kb"

	"hearsay/lab/internal/control"
	"hearsay/lab/internal/fleet"
	"hearsay/lab/internal/watch"
)

const why = "this lab only watches: give it the Docker socket"

// watcher is a fleet that only watches, once its peers have started.
type watcher struct {
	fleet.Fleet
	why string
}

func (w watcher) Can(fleet.FaultKind) error { return fleet.Cannot("%s", w.why) }

// A lab that only watches shows all there is to see, says why there is no more, and has no button but to speak.
func TestALabThatOnlyWatches(t *testing.T) {
	w, f := simulated(t)
	l := serve(t, 6, control.Config{Fleet: watcher{f, why}, Watch: w, Name: "test"}, "")
	l.warm()
	p := l.open(desk)
	p.drawn(6)
	p.until("told why", `document.getElementById("only").checkVisibility() && document.getElementById("only").textContent === "`+why+`"`)
	const buttons = `[...document.querySelectorAll(".hands button, .hands input, .hands select")].filter((e) => e.checkVisibility()).map((e) => e.id || e.textContent).join()`
	if got := eval[string](p, buttons); got != "say-from,say-text,say-topic,send,traffic" {
		t.Errorf("there are %s, want what it takes to speak", got)
	}
	p.click(dot(3))
	p.press("k")
	p.until("told again", `document.getElementById("outcome").textContent === "`+why+`"`)
	p.press("?")
	p.until("the keys", `document.getElementById("help").open`)
	if got := eval[string](p, `document.getElementById("keys").innerText`); !strings.Contains(got, "play the past") || strings.Contains(got, "kill") {
		t.Errorf("the keys are %q", got)
	}
	p.press("\x1b")
	l.say(2, "who is there?")
	p.until("the message", `document.getElementById("list").innerText.includes("who is there?")`)
	if !l.fleet.Peers()[2].Alive {
		t.Error("it was killed all the same")
	}
	p.quiet()
}

func TestWithoutTheSocketAClickOffersACommand(t *testing.T) {
	const giveSocket = "echo LAB_SOCKET=/var/run/docker.sock >> .env && docker compose up -d --wait lab"
	const inPowerShell = "Add-Content .env LAB_SOCKET=/var/run/docker.sock; docker compose up -d --wait lab"
	w, f := simulated(t)
	reason := why + ": " + giveSocket + " (in PowerShell: " + inPowerShell + ")"
	l := serve(t, 6, control.Config{Fleet: watcher{f, reason}, Watch: w, Name: "test"}, "")
	l.greet(6)
	w.Welcome(func(welcome *watch.Welcome) { welcome.KillPrefix = "docker kill shop-peer-" })
	p := l.open(desk)
	p.shows("#advice", "for the command that kills it")
	eval[bool](p, `(navigator.clipboard.writeText = async (text) => (window.copied = text), true)`)
	copies := func(button, want string) {
		t.Helper()
		p.click(button)
		p.shows(button, "copied")
		if got := eval[string](p, "copied"); got != want {
			t.Errorf("copied %q, want %q", got, want)
		}
	}

	p.click(dot(3))
	copies("#command-copy", "docker kill shop-peer-3")
	p.press("k")
	p.shows("#outcome", "This lab only watches")
	if text := eval[string](p, `document.body.innerText`); strings.Contains(text, "LAB_SOCKET") {
		t.Errorf("the long command is not behind its button: %s", text)
	}
	must(t, f.Do(t.Context(), fleet.Of(fleet.Kill, 3)))
	p.shows("#command", "docker start")
	copies("#command-copy", "docker start shop-peer-3")

	p.click("#socket-open")
	p.shows("#socket[open]", "root access")
	copies("#socket-command-copy", giveSocket)
	copies("#socket-powershell-copy", inPowerShell)
	p.press(kb.Escape)

	// Outside of a secure context, a browser has no clipboard.
	eval[bool](p, `(navigator.clipboard.writeText = undefined, true)`)
	p.click("#command-copy")
	p.until("selected instead", `String(getSelection()) === "docker start shop-peer-3"`)
	p.quiet()
}
