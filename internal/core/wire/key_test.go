package wire

import (
	"strings"
	"testing"
)

// A head that is too long for its seal to be found would turn its message into a plain one, at peers of every release.
func TestAHeadWithAKeyThatFitsIsReadBack(t *testing.T) {
	copied := Source{sealedOrigin, MaxSeq, strings.Repeat("~", MaxName), maxAge}
	sealer := NewSealer(sealedOrigin)
	for _, h := range []Head{{}, {TTL: MaxTTL, Hidden: true}, {Version: MaxVersion, TTL: MaxTTL, Hidden: true, Of: copied}} {
		h.Topic = "t"
		h.Key = strings.Repeat("~", MaxKey)
		fitting := 0
		for padding := MaxHead - 500; ; padding++ {
			h.Headers = []Header{{"k", strings.Repeat("v", padding)}}
			if _, err := h.Check(); err != nil {
				break
			}
			if !h.KeyFits(0) {
				continue
			}
			fitting++
			body := AppendHead(nil, &h)
			sealer.Seal(body, 1)
			if got, ok := ParseHead(body[:sealer.HeadLen(body, 1)]); !ok || got.Key != h.Key {
				t.Fatalf("a head of %d bytes has the key %q", len(body), got.Key)
			}
			if h.KeyFits(MaxBody - len(body) + 1) {
				t.Fatalf("a head of %d bytes makes the body too long", len(body))
			}
		}
		if fitting == 0 {
			t.Errorf("the key never fits with version %d and TTL %v", h.Version, h.TTL)
		}
	}
}

func TestAKeyThatIsTooLongIsIgnored(t *testing.T) {
	got, ok := ParseHead(AppendHead(nil, &Head{Topic: "t", Key: strings.Repeat("k", MaxKey+1)}))
	if !ok || got.Topic != "t" || got.Key != "" {
		t.Errorf("got %+v, %v", got, ok)
	}
}

func TestKeysThatAreNoTextStayApart(t *testing.T) {
	for key, want := range map[string]string{"": "", "é 1%": "é 1%", "\xff": "hex:ff", "\xfe": "hex:fe", "a\x00": "hex:6100", "\uffff": "hex:efbfbf"} {
		if got := KeyText(key); got != want {
			t.Errorf("%q becomes %q, want %q", key, got, want)
		}
	}
}
