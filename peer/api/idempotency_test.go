package api

import "testing"

func TestQuotedIdempotencyKeyIsTheSameKey(t *testing.T) {
	t.Parallel()
	_, s := serve(t)
	post := func(key string) string {
		code, body := do(t, "POST", s.URL()+"/messages", "hi", "Idempotency-Key", key)
		if code != 200 {
			t.Fatalf("%s: %d %s", key, code, body)
		}
		return body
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
