package api

import (
	"encoding/json"
	"strings"
	"testing"

	"hearsay/peer/node"
)

func TestQuotedIdempotencyKeyIsTheSameKey(t *testing.T) {
	t.Parallel()
	_, s := serve(t)
	post := func(key string) string {
		code, body := do(t, "POST", s.URL()+"/messages", "hi", "Idempotency-Key", key)
		if code != 200 {
			t.Fatalf("%s: %d %s", key, code, body)
		}
		var published Published
		must(t, json.Unmarshal([]byte(body), &published))
		return published.ID
	}
	for quoted, bare := range map[string]string{`"k1"`: `k1`, `"a\"b\\"`: `a"b\`, `""`: `""`} {
		if post(quoted) != post(bare) {
			t.Errorf("%s and %s make two messages", quoted, bare)
		}
	}
	if post(`"k1`) == post(`k1`) {
		t.Error("a stray quote is dropped")
	}
}

func TestTheResponseSaysWhenASendWasARepeat(t *testing.T) {
	t.Parallel()
	_, s := serveNode(t, node.Config{Data: t.TempDir()})
	for _, path := range []string{"/messages", "/publish?topic=event", "/publish?topic=value&keep=true"} {
		_, first := do(t, "POST", s.URL()+path, "hi", "Idempotency-Key", path)
		code, second := do(t, "POST", s.URL()+path, "hi", "Idempotency-Key", path)
		if want := strings.Replace(first, "}", `,"repeated":true}`, 1); code != 200 || second != want {
			t.Errorf("%s answers %s, and then %d %s", path, first, code, second)
		}
	}
}
