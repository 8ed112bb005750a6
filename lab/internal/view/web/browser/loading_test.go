package browser

import (
	"net/http"
	"sync/atomic"
	"testing"

	"github.com/chromedp/chromedp"

	"hearsay/internal/testkit"
	"hearsay/lab/internal/control"
	"hearsay/lab/internal/fleet"
	"hearsay/lab/internal/view/web"
)

// startGuarded starts a lab whose page needs the token in its address. The page's files pass through
// serves, which may refuse them.
func startGuarded(t *testing.T, serves func(path string) bool) *lab {
	t.Helper()
	w, f := simulated(t)
	w.Follow(f)
	s, err := control.New(control.Config{Fleet: f, Watch: w, Name: "test"})
	must(t, err)
	routes := http.NewServeMux()
	web.Routes(routes, web.Config{Fleet: f, Watch: w, Token: s.Token(), Guarded: true})
	s.Mux().HandleFunc("GET /", func(w http.ResponseWriter, r *http.Request) {
		if !serves(r.URL.Path) {
			http.Error(w, "the network has changed", http.StatusServiceUnavailable)
			return
		}
		routes.ServeHTTP(w, r)
	})
	must(t, f.Do(t.Context(), fleet.New(f.Peers(), 3)))
	s.Serve()
	l := &lab{t: t, fleet: f, watch: w, server: s, url: s.URL()}
	t.Cleanup(l.stop)
	return l
}

func TestATokenThatIsPastedIntoTheOpenTabTakesEffect(t *testing.T) {
	l := startGuarded(t, func(string) bool { return true })
	p := l.open(desk)
	p.drawn(3)
	eval[string](p, `location.hash = "#token=OfAnEarlierLab"`)
	p.until("told the remedy", `document.body.innerText.includes("open the newest address")`)
	p.click("#help-open")
	p.until("helped without the button", `document.getElementById("help").innerText.includes("docker kill")`)
	eval[string](p, `location.hash = "#token=`+l.server.Token()+`"`)
	p.until("helped with the button", `document.getElementById("help").innerText.includes("press kill")`)
	eval[bool](p, `hearsay.lab.fault({ fault: "kill", peers: "3" }).then(Boolean)`)
	p.drawn(2)
}

func TestThePageReloadsIfAScriptFailsToLoad(t *testing.T) {
	var requests atomic.Int32
	l := startGuarded(t, func(path string) bool { return path != "/static/js/scene.js" || requests.Add(1) > 2 })
	p := l.open(desk)
	testkit.Eventually(t, patience, "the page draws the peers", func() bool {
		// An evaluation fails while the page reloads.
		dots, err := chromedp.Run(p.ctx, chromedp.Evaluate[int](`document.querySelectorAll(".dot").length`))
		return err == nil && dots == 3
	})
}
