//go:build unix

package browser

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"hearsay/internal/testkit"
	"hearsay/peer/api"
	"hearsay/peer/node"
	"hearsay/peer/node/nodetest"
)

// firefoxPatience is how long Firefox may take for a step. Its start is slow on a busy machine.
const firefoxPatience = 3 * time.Minute

// firefoxSettings send all that Firefox asks of other hosts to a proxy on loopback, whose address fills the gaps.
const firefoxSettings = `
user_pref("network.proxy.type", 1);
user_pref("network.proxy.http", "127.0.0.1");
user_pref("network.proxy.http_port", %[1]s);
user_pref("network.proxy.ssl", "127.0.0.1");
user_pref("network.proxy.ssl_port", %[1]s);
user_pref("network.proxy.failover_direct", false);
user_pref("network.proxy.allow_bypass", false);
user_pref("network.dns.disabled", true);
user_pref("network.trr.mode", 5);
user_pref("network.captive-portal-service.enabled", false);
user_pref("network.connectivity-service.enabled", false);
user_pref("network.manage-offline-status", false);
user_pref("browser.aboutwelcome.enabled", false);
user_pref("datareporting.policy.dataSubmissionEnabled", false);
`

// dashboard reads a topic from the API at another origin, and reports what happens to its own server, in order.
const dashboard = `<!doctype html><script>
const api = %q;
let reports = Promise.resolve();
const report = (text) => (reports = reports.then(() => fetch("/report", {method: "POST", body: text})));
const source = new EventSource(api + "/subscribe?topic=sales");
source.addEventListener("open", () => report("open"), {once: true});
source.onmessage = async (event) => {
  const text = JSON.parse(event.data).text;
  report("got " + text);
  const request = {method: "POST", body: text, headers: {"Idempotency-Key": text}};
  fetch(api + "/publish?topic=seen", request).then((answer) => report("answer " + answer.status), (error) => report("" + error));
};
</script>`

// startFirefox shows a page until the test ends. Without Firefox it skips the test, or fails it where CI is set.
func startFirefox(t *testing.T, url string) {
	t.Helper()
	program := testkit.NeedTool(t, "firefox-esr", "firefox-esr")
	proxy := httptest.NewServer(http.NotFoundHandler())
	t.Cleanup(proxy.Close)
	profile := t.TempDir()
	settings := fmt.Sprintf(firefoxSettings, strings.TrimPrefix(proxy.URL, "http://127.0.0.1:"))
	if err := os.WriteFile(filepath.Join(profile, "user.js"), []byte(settings), 0o600); err != nil {
		t.Fatal(err)
	}
	firefox := exec.Command(program, "--headless", "--no-remote", "--profile", profile, url)
	firefox.Env = append(os.Environ(), "HOME="+profile)
	firefox.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	firefox.Stderr = io.Discard // a pipe, so Wait returns when its children have ended too
	firefox.WaitDelay = time.Minute
	if err := firefox.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = syscall.Kill(-firefox.Process.Pid, syscall.SIGKILL)
		_ = firefox.Wait() // it was killed
	})
}

// The page has had no message when its stream breaks, so all it has is the position that came alone.
func TestFirefoxMissesNothingWhenItReconnects(t *testing.T) {
	n, err := node.Start(node.Config{Name: "shop", Listen: nodetest.Addr(t), NoMulticast: true})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = n.Close() }()
	l, err := api.Listen("127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	reports := make(chan string, 16)
	site := http.NewServeMux()
	site.HandleFunc("GET /{$}", func(w http.ResponseWriter, _ *http.Request) {
		_, _ = fmt.Fprintf(w, dashboard, "http://"+l.Addr().String())
	})
	site.HandleFunc("POST /report", func(_ http.ResponseWriter, r *http.Request) {
		text, _ := io.ReadAll(r.Body) // a part of it is no expected report
		reports <- string(text)
	})
	pages := httptest.NewServer(site)
	t.Cleanup(pages.Close)
	want := func(report string) {
		t.Helper()
		ctx, cancel := context.WithTimeout(t.Context(), firefoxPatience)
		defer cancel()
		select {
		case got := <-reports:
			if got != report {
				t.Fatalf("the page reports %q, want %q", got, report)
			}
		case <-ctx.Done():
			t.Fatalf("the page does not report %q", report)
		}
	}
	log := slog.New(slog.DiscardHandler)
	options := api.Options{Hosts: api.Hosts{pages.Listener.Addr().String()}}
	first := api.ServeWith(n, l, log, options)
	defer first.Close()
	startFirefox(t, pages.URL)
	want("open")

	first.Close()
	if _, err := n.Send(t.Context(), node.Post{Topic: "sales", Text: []byte("meanwhile")}); err != nil {
		t.Fatal(err)
	}
	again, err := api.Listen(first.Addr())
	if err != nil {
		t.Fatal(err)
	}
	defer api.ServeWith(n, again, log, options).Close()
	want("got meanwhile")
	want("answer 200")
}
