package api

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"hearsay/internal/core/wire"
	"hearsay/peer/internal/web"
	"hearsay/peer/node"
)

func gzipped(text string) string {
	var packed strings.Builder
	w := gzip.NewWriter(&packed)
	_, _ = w.Write([]byte(text))
	_ = w.Close()
	return packed.String()
}

func TestABodyIsUnderstoodOrGetsAWarning(t *testing.T) {
	t.Parallel()
	_, s := serveNode(t, node.Config{Name: "ann", Copies: node.Unsynced}) // A lone peer would warn of each message.
	const zipped, form = "Content-Encoding: gzip", "Content-Type: application/x-www-form-urlencoded"
	const latin, noWarning = "Content-Type: text/plain; charset=ISO-8859-1", `"trace_id":"\w+"}`
	rows := gzipped(strings.Repeat(importRow, 2000))
	for _, c := range []struct {
		target, header, body string
		code                 int
		pattern              string
	}{
		{"/publish/lines", zipped, rows, 200, `{"count":2000}`},
		{"/import", zipped, rows + rows, 200, `{"count":4000,"set":0,"deleted":0}`},
		{"/publish/lines", zipped, gzipped(strings.Repeat("x", MaxBatchBytes+1)), 413, "batch is longer"},
		{"/import", zipped, gzipped(strings.Repeat("x", 2*MaxBatchBytes)), 413, "longer than"},
		{"/publish/lines", zipped, rows[:len(rows)/2], 400, "cannot be read"},
		{"/import", zipped, rows[:len(rows)-8] + "12345678", 400, `"count":0,.*checksum`},
		{"/publish/lines", zipped, "a\nb", 200, `"count":2,.*the body is not`},
		{"/publish/lines", "Content-Encoding: UTF-8", "a\nb", 200, `"count":2,.*not decoded`},
		{"/import", "Content-Encoding: zstd", "x", 415, "use gzip"},
		{"/publish", zipped, rows, 200, "not decoded"},
		{"/messages", latin, "\xb0C", 200, "charset"},
		{"/publish/lines", latin, "\xb0C", 200, "charset"},
		{"/import", latin, importRow, 200, "charset"},
		{"/publish", `Content-Type: text/plain;charset="UTF-8"`, "°C", 200, noWarning},
		{"/publish", form, "text=a&topic=b", 200, "field topic"},
		{"/messages", form, `{"topic":"b"}`, 200, "field topic"},
		{"/publish/lines", form, "{\"topic\":\"b\"}\n{}", 200, "field topic"},
		{"/publish", "Content-Type: multipart/form-data; boundary=x", "--x\r\nContent-Disposition: form-data; name=\"topic\"\r\n\r\nb", 200, "field topic"},
		{"/publish?topic=a", form, `{"topic":"b"}`, 200, noWarning},
		{"/publish", form, "off topic", 200, noWarning},
		{"/publish/lines", form, "a\rb\r", 200, `"count":1,.*bare CR`},
		{"/publish/lines", form, strings.Repeat("a\r", wire.MaxBody), 413, "bare CR"},
		{"/import", form, "{\"text\":\"a\"}\r{\"text\":\"b\"}\r", 400, "bare CR"},
		{"/publish/lines", form, "a\r\nb\r\n", 200, `{"count":2}`},
	} {
		code, body := do(t, "POST", s.URL()+c.target, c.body, strings.SplitN(c.header, ": ", 2)...)
		if code != c.code || !regexp.MustCompile(c.pattern).MatchString(body) {
			t.Errorf("%s with %s and %.20q: %d %s, want %d with %s", c.target, c.header, c.body, code, body, c.code, c.pattern)
		}
	}
}

func TestEveryStreamNamesItsCharset(t *testing.T) {
	t.Parallel()
	_, s := serve(t)
	for accept, paths := range map[string][]string{
		"text/event-stream":    {"/messages", "/subscribe", "/presence?watch&lastEventId="},
		"application/x-ndjson": {"/messages", "/subscribe?consumer_group=g", "/presence?watch", "/wait/caught-up?progress"},
	} {
		for _, path := range paths {
			if got := ask(t, "GET", s.URL()+path, "Accept", accept).Header.Get("Content-Type"); got != accept+"; charset=utf-8" {
				t.Errorf("%s has the type %q", path, got)
			}
		}
	}
}

func TestAStreamBeginsWhereItsQuerySays(t *testing.T) {
	t.Parallel()
	n, s := serve(t)
	lines, header := stream(t, s, "")
	start := header.Get("Last-Event-ID")
	say(t, n, "first", "second")
	first := next(t, lines).Position
	next(t, lines)
	for query, want := range map[string]string{
		"?history":              "first",
		"?history=":             "live",
		"?history&lastEventId=": "first",
		"?lastEventId=" + first: "second",
		"?after=" + start + "&lastEventId=" + first: "second",
	} {
		for _, path := range []string{"/messages", "/subscribe"} {
			body := ask(t, "GET", s.URL()+path+query).Body
			say(t, n, "live")
			var m Message
			must(t, json.NewDecoder(body).Decode(&m))
			if m.Text != want || m.Gap {
				t.Errorf("%s begins with %+v, want %q", path+query, m, want)
			}
		}
	}
}

func TestAnEventSourceIsAskedToReconnectOnEveryRoute(t *testing.T) {
	t.Parallel()
	_, s := serve(t)
	for range maxStreams {
		s.streams <- struct{}{}
	}
	for _, path := range []string{"/messages", "/subscribe", "/presence?watch"} {
		code, body := do(t, "GET", s.URL()+path, "", "Accept", "text/event-stream", "Accept-Language", "en")
		if code != 200 || !strings.Contains(body, "retry: ") {
			t.Errorf("%s: %d %s", path, code, body)
		}
	}
}

func TestCORSPassesAllOurHeaders(t *testing.T) {
	w := httptest.NewRecorder()
	r := httptest.NewRequest("OPTIONS", "/", nil)
	r.Header.Set("Origin", "http://shop.test")
	web.ShareWithPage(w, r, []string{"shop.test"})
	web.AnswerPreflight(w)
	sources, err := filepath.Glob("*.go")
	must(t, err)
	var code string
	for _, name := range sources {
		text, err := os.ReadFile(name)
		must(t, err)
		code += string(text)
	}
	constants := regexp.MustCompile(`(\w+Header) += "([\w-]+)"`).FindAllStringSubmatch(code, -1)
	if len(constants) == 0 {
		t.Fatal("no constant names a header")
	}
	for _, constant := range constants {
		list := "Access-Control-Allow-Headers"
		if strings.Contains(code, "w.Header().Set("+constant[1]) {
			list = "Access-Control-Expose-Headers"
		}
		if !strings.Contains(w.Header().Get(list), constant[2]) {
			t.Errorf("%s lacks %s", list, constant[2])
		}
	}
}

func TestShortEscapesDecodeAlike(t *testing.T) {
	pieces := rapid.SampledFrom([]string{`\`, "ufffd", "\xff", "\ufffd", `"`, "\x00", "\u0085", "\xe2\x82", "€"})
	rapid.Check(t, func(t *rapid.T) {
		text := strings.Join(rapid.SliceOf(pieces).Draw(t, "pieces"), "")
		var line bytes.Buffer
		var got string
		err := errors.Join(newResponseEncoder(&line).Encode(text), json.Unmarshal(line.Bytes(), &got))
		if err != nil || got != string([]rune(text)) || strings.Count(line.String(), "ufffd") != strings.Count(text, "ufffd") {
			t.Fatalf("%q is written as %s (%v)", text, &line, err)
		}
	})
}

func TestTheLongestLineIsAsDocumented(t *testing.T) {
	t.Parallel()
	const documented, longestPosition = 512 << 10, 12 << 10
	n, s := serve(t)
	say(t, n, "\xff"+strings.Repeat("\x00", wire.MaxBody-1))
	_, line := do(t, "GET", s.URL()+"/subscribe?history&until=now", "")
	if len(line) < 7*wire.MaxBody || len(line)+longestPosition > documented {
		t.Errorf("the line has %d bytes", len(line))
	}
}

func TestAClientsStreamsStopWithinABacklog(t *testing.T) {
	t.Parallel()
	n, s := serve(t)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	say(t, n, strings.Fields(strings.Repeat("order ", 100))...)
	feed, err := NewClient(s.Addr()).Subscribe(ctx, node.ListenOptions{History: true})
	must(t, err)
	defer feed.Close()
	for !feed.Ready() {
		nextLine(t, feed)
	}
	cancel()
	if line, err := feed.Next(); !errors.Is(err, context.Canceled) {
		t.Errorf("after its context has ended, the feed gives %q (%v)", line.Text, err)
	}
}
