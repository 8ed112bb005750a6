package browser

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"testing"

	"github.com/chromedp/chromedp"

	"hearsay/peer/mqtt"
	"hearsay/peer/node"
)

// mqttPage speaks MQTT 3.1.1 over the browser's WebSocket: it subscribes to "t", and returns the payload of the first message.
const mqttPage = `<!doctype html><title>dashboard</title><script>
function firstMessage(url) {
  const text = (s) => [0, s.length, ...new TextEncoder().encode(s)];
  const packet = (first, body) => [first, body.length, ...body];
  const socket = new WebSocket(url, "mqtt");
  socket.binaryType = "arraybuffer";
  socket.onopen = () => socket.send(new Uint8Array([
    ...packet(0x10, [...text("MQTT"), 4, 2, 0, 60, ...text("page")]),
    ...packet(0x82, [0, 1, ...text("t"), 0]),
  ]));
  return new Promise((resolve) => {
    const bytes = [];
    socket.onerror = () => resolve("refused");
    socket.onmessage = (event) => {
      bytes.push(...new Uint8Array(event.data));
      while (bytes.length >= 2 && bytes.length >= 2 + bytes[1]) {
        const next = bytes.splice(0, 2 + bytes[1]);
        if (next[0] >> 4 === 3) resolve(String.fromCharCode(...next.slice(5)));
      }
    };
  });
}
</script>`

func TestOnlyAnAllowedPageIsAnMQTTClient(t *testing.T) {
	options := append(chromedp.DefaultExecAllocatorOptions[:],
		chromedp.ExecPath(executable(t)), chromedp.UserDataDir(filepath.Join(t.TempDir(), "profile")), chromedp.NoSandbox)
	site := func() *httptest.Server {
		s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, mqttPage) }))
		t.Cleanup(s.Close)
		return s
	}
	allowed, other := site(), site()
	n, err := node.Start(node.Config{Listen: "127.0.0.1:0", NoMulticast: true, Log: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = n.Close() })
	server, err := mqtt.Start(n, mqtt.Config{Listen: []string{"ws://127.0.0.1:0"}, AllowHosts: []string{allowed.Listener.Addr().String()}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(server.Close)
	if _, err := n.Send(t.Context(), node.Post{Topic: "t", Keep: true, Text: []byte("21.5")}); err != nil {
		t.Fatal(err)
	}

	ctx, cancel := chromedp.NewExecAllocator(context.Background(), options...)
	t.Cleanup(cancel)
	ctx, _ = chromedp.NewContext(ctx)
	t.Cleanup(func() { _ = chromedp.Cancel(ctx) })
	if _, err := chromedp.Run(ctx, chromedp.Location()); err != nil { // it starts the browser
		t.Fatal(err)
	}
	p := &page{t: t, ctx: ctx}
	for url, want := range map[string]string{allowed.URL: "21.5", other.URL: "refused"} {
		p.do(chromedp.Navigate(url))
		if got := eval[string](p, fmt.Sprintf("firstMessage(%q)", server.Addrs()[0])); got != want {
			t.Errorf("the page of %s gets %q, want %q", url, got, want)
		}
	}
}
