package api

import (
	"bufio"
	"encoding/json"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"hearsay/peer/node"
)

// ask makes a request with headers in pairs. The body is closed when the test ends.
func ask(t *testing.T, method, url string, headers ...string) *http.Response {
	t.Helper()
	r, err := http.NewRequestWithContext(patient(t), method, url, nil)
	must(t, err)
	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}
	resp, err := http.DefaultClient.Do(r)
	must(t, err)
	t.Cleanup(func() { _ = resp.Body.Close() })
	return resp
}

// nextEvent returns the fields of a server-sent event. A comment has the name "".
func nextEvent(t *testing.T, in *bufio.Reader) map[string]string {
	t.Helper()
	fields := map[string]string{}
	for {
		line, err := in.ReadString('\n')
		must(t, err)
		if line == "\n" {
			return fields
		}
		name, value, _ := strings.Cut(line, ":")
		fields[name] = strings.TrimSpace(value)
	}
}

func TestABrowserGetsEveryPositionInAnEventWithData(t *testing.T) {
	t.Parallel()
	n, s := serve(t)
	for _, c := range []struct{ query, header, value, name string }{
		{"", "Accept-Language", "en", "position"},
		{"", "User-Agent", "Mozilla/5.0", "position"},
		{"&notices=true", "User-Agent", "curl", "position"},
		{"", "User-Agent", "curl", ""},
	} {
		events := bufio.NewReader(ask(t, "GET", s.URL()+"/subscribe?topic=rare"+c.query, "Accept", "text/event-stream", c.header, c.value).Body)
		say(t, n, "passed over")
		for _, when := range []string{"first", "second"} {
			if e := nextEvent(t, events); e["id"] == "" || e["event"] != c.name || (e["data"] == "") != (c.name == "") {
				t.Errorf("%+v: the %s event is %q", c, when, e)
			}
		}
	}
}

func TestPositionsComeRarelyOnRequest(t *testing.T) {
	t.Parallel()
	n, s := serve(t)
	lines := json.NewDecoder(ask(t, "GET", s.URL()+"/subscribe?positions=1ms").Body)
	events := bufio.NewReader(ask(t, "GET", s.URL()+"/messages?positions=1h", "Accept", "text/event-stream").Body)
	nextEvent(t, events)
	var line Line
	for _, text := range []string{"a", "b"} {
		say(t, n, text)
		for line.Text != text {
			line = Line{}
			must(t, lines.Decode(&line))
		}
		if line.Position != "" {
			t.Errorf("a message has a position: %+v", line)
		}
		line = Line{}
		must(t, lines.Decode(&line))
		if line.Position == "" || line.ID != "" {
			t.Fatalf("%+v follows the message, want a position", line)
		}
		e := nextEvent(t, events)
		for e["data"] == "" { // a keep-alive
			e = nextEvent(t, events)
		}
		if len(e) != 1 || !strings.Contains(e["data"], `"text":"`+text) || strings.Contains(e["data"], "position") {
			t.Errorf("the event is %q, want only the message", e)
		}
	}
	say(t, n, "c")
	if got := nextLine(t, subscribe(t, NewClient(s.Addr()), node.ListenOptions{Position: line.Position})); got.Text != "c" {
		t.Errorf("the position leads to %+v", got)
	}
	for _, bad := range []string{"", "5", "0s", "-1s", "2h"} {
		if code, body := do(t, "GET", s.URL()+"/subscribe?positions="+bad, ""); code != 400 || !strings.Contains(body, "such as 5s") {
			t.Errorf("%q: %d %s", bad, code, body)
		}
	}
}

func TestHeadOfAStreamLeavesItsConnectionFree(t *testing.T) {
	t.Parallel()
	_, s := serve(t)
	conn, err := net.Dial("tcp", s.Addr())
	must(t, err)
	defer func() { _ = conn.Close() }()
	must(t, conn.SetDeadline(time.Now().Add(time.Minute)))
	in := bufio.NewReader(conn)
	for _, path := range []string{"/messages", "/subscribe", "/healthz"} {
		_, err := io.WriteString(conn, "HEAD "+path+" HTTP/1.1\r\nHost: localhost\r\n\r\n")
		must(t, err)
		resp, err := http.ReadResponse(in, &http.Request{Method: "HEAD"})
		must(t, err)
		if resp.StatusCode != 200 || !strings.Contains(resp.Header.Get("Content-Type"), "json") {
			t.Errorf("%s: %s, %v", path, resp.Status, resp.Header)
		}
	}
}

func TestAMissingRouteOrMethodIsAnErrorInJSON(t *testing.T) {
	t.Parallel()
	_, s := serve(t)
	for _, c := range []struct {
		method, path string
		code         int
		allow, says  string
	}{
		{"GET", "/message", 404, "", `"/message"`},
		{"GET", "/publish", 405, "POST", "it takes POST"},
	} {
		resp := ask(t, c.method, s.URL()+c.path)
		var body struct{ Error string }
		must(t, json.NewDecoder(resp.Body).Decode(&body))
		if resp.StatusCode != c.code || resp.Header.Get("Allow") != c.allow || !strings.Contains(body.Error, c.says) {
			t.Errorf("%+v: %s, %v, %q", c, resp.Status, resp.Header, body.Error)
		}
	}
}

func TestDoubtfulQueriesGetAWarning(t *testing.T) {
	t.Parallel()
	_, s := serveNode(t, node.Config{Name: "ann", Copies: node.Unsynced}) // A lone peer would warn of each message.
	for target, want := range map[string]string{
		"/publish?topic=c++":               `the topic is "c  "`,
		"/publish/lines?topic=a+b":         `the topic is "a b"`,
		"/publish?topic=a&header=tz=+0100": `the header is "tz= 0100"`,
		"/publish?topic=a%20b":             "",
	} {
		code, body := do(t, "POST", s.URL()+target, "text")
		var got struct{ Warning string }
		must(t, json.Unmarshal([]byte(body), &got))
		if code != 200 || !strings.Contains(got.Warning, want) || (got.Warning == "") != (want == "") {
			t.Errorf("%s: %d %s", target, code, body)
		}
	}
	const shared = "only MQTT has shared subscriptions"
	resp := ask(t, "GET", s.URL()+"/subscribe?topic=$share/tills/sales", "Accept", "text/event-stream")
	events := bufio.NewReader(resp.Body)
	nextEvent(t, events)
	if e, _ := events.ReadString('\n'); !strings.HasPrefix(e, ": "+shared) || !strings.Contains(resp.Header.Get(warningHeader), shared) {
		t.Errorf("the stream has %q and %v", e, resp.Header)
	}
}

func TestOnlyAPageFromAnAllowedHostMayReadAnswers(t *testing.T) {
	t.Parallel()
	n, _ := serve(t)
	l, err := Listen("127.0.0.1:0")
	must(t, err)
	s := ServeWith(n, l, slog.New(slog.DiscardHandler), Options{Hosts: Hosts{"shop.example:8080"}})
	defer s.Close()
	const page = "http://shop.example:8080"
	for _, c := range []struct {
		method, path, origin string
		code                 int
		shared               string
	}{
		{"POST", "/messages", page, 200, page},
		{"POST", "/publish?topic=", page, 400, page},
		{"OPTIONS", "/publish", page, 204, page},
		{"POST", "/messages", "http://shop.example:9090", 403, ""},
		{"OPTIONS", "/publish", "http://other.example", 403, ""},
		{"GET", "/status", "null", 403, ""},
		{"GET", "/status", "", 403, ""},
	} {
		resp := ask(t, c.method, s.URL()+c.path, "Origin", c.origin, "Sec-Fetch-Site", "cross-site", "Access-Control-Request-Method", "POST")
		if resp.StatusCode != c.code || resp.Header.Get("Access-Control-Allow-Origin") != c.shared || resp.Header.Get("Vary") != "Origin" {
			t.Errorf("%+v: %s, %v", c, resp.Status, resp.Header)
		}
	}
}

// A generator of clients drops a body that has no schema. Such a client publishes nothing, and with keep deletes the value.
func TestOpenAPIHasASchemaForEveryRequestBody(t *testing.T) {
	type body struct {
		Ref     string `yaml:"$ref"`
		Content map[string]struct{ Schema schema }
	}
	var spec struct {
		Paths map[string]struct {
			Post *struct {
				Body body `yaml:"requestBody"`
			}
		}
		Components struct {
			Bodies map[string]body `yaml:"requestBodies"`
		}
	}
	data, err := os.ReadFile("../../docs/reference/openapi.yaml")
	must(t, err)
	must(t, yaml.Unmarshal(data, &spec))
	for route, methods := range spec.Paths {
		if methods.Post == nil {
			continue
		}
		described := methods.Post.Body
		if name, ok := strings.CutPrefix(described.Ref, "#/components/requestBodies/"); ok {
			described = spec.Components.Bodies[name]
		}
		if len(described.Content) == 0 {
			t.Errorf("POST %s has no body", route)
		}
		for kind, content := range described.Content {
			if content.Schema.Type == "" {
				t.Errorf("POST %s has no schema for %s", route, kind)
			}
		}
	}
}
