package otlp

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
)

func ask(r *Receiver, method, path, kind, body string) *httptest.ResponseRecorder {
	q := httptest.NewRequest(method, path, strings.NewReader(body))
	q.Header.Set("Content-Type", kind)
	w := httptest.NewRecorder()
	r.http.Handler.ServeHTTP(w, q)
	return w
}

func TestReceiveJSON(t *testing.T) {
	const trace = "0a1b2c3d4e5f60718293a4b5c6d7e8f9"
	store := NewStore()
	w := ask(listen(t, Config{Store: store}), "POST", "/v1/traces", "application/json; charset=utf-8", `{"resourceSpans": [{
		"resource": {"attributes": [{"key": "service.name", "value": {"stringValue": "till"}}]},
		"scopeSpans": [{"spans": [
			{"traceId": "`+trace+`", "spanId": "0102030405060708", "name": "sell", "kind": 4, "startTimeUnixNano": "17", "ofALaterVersion": 1},
			{"traceId": "`+trace+`", "name": "no id"}
		]}]
	}]}`)
	var answer struct {
		PartialSuccess struct{ RejectedSpans json.Number }
	}
	err := json.Unmarshal(w.Body.Bytes(), &answer)
	if w.Code != http.StatusOK || w.Header().Get("Content-Type") != typeJSON || err != nil || answer.PartialSuccess.RejectedSpans != "1" {
		t.Errorf("the answer is %d %v %s", w.Code, w.Header(), w.Body)
	}
	id, _ := ParseTraceID(trace)
	kept := store.Spans(id)
	if len(kept) != 1 || readResource(kept[0].Resource).Service != "till" {
		t.Fatalf("kept %v", kept)
	}
	if span := kept[0].ScopeSpans[0].Spans[0]; span.Name != "sell" || span.StartTimeUnixNano != 17 || span.SpanId[7] != 8 {
		t.Errorf("kept %v", span)
	}
}

func TestErrorsAreStatusMessages(t *testing.T) {
	r := listen(t, Config{})
	for _, test := range []struct {
		method, path, kind, body string
		httpCode                 int
		code                     codes.Code
	}{
		{"POST", "/v1/traces", typeProtobuf, "hello", 400, codes.InvalidArgument},
		{"POST", "/v1/traces", typeJSON, "{\"resourceSpans\": \xff", 400, codes.InvalidArgument},
		{"POST", "/v1/traces", typeJSON, `{"resourceSpans":[{"scopeSpans":[{"spans":[{"traceId":"xyz"}]}]}]}`, 400, codes.InvalidArgument},
		{"POST", "/v1/traces", typeJSON, strings.Repeat(" ", maxRequest+1), 413, codes.ResourceExhausted},
		{"POST", "/v1/traces", "text/plain", "{}", 415, codes.InvalidArgument},
		{"GET", "/v1/traces", "", "", 405, codes.Unimplemented},
		{"POST", "/v1/metrics", typeJSON, "{}", 404, codes.Unimplemented},
	} {
		w := ask(r, test.method, test.path, test.kind, test.body)
		unmarshal := proto.Unmarshal
		if test.kind == typeJSON {
			unmarshal = protojson.Unmarshal
		}
		got := status.New(codes.OK, "").Proto()
		err := unmarshal(w.Body.Bytes(), got)
		if w.Code != test.httpCode || err != nil || codes.Code(got.Code) != test.code || got.Message == "" {
			t.Errorf("%s %s as %s: %d, %v, %v", test.method, test.path, test.kind, w.Code, got, err)
		}
	}
}
