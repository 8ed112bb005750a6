package wire

import (
	"bytes"
	"errors"
	"reflect"
	"strings"
	"testing"
	"time"
)

const sealedOrigin Origin = "0123456789abcdef0123456789abcdef.1f"

func sealedBody(h *Head, payload string, seq uint64) []byte {
	body := append(AppendHead(nil, h), payload...)
	NewSealer(sealedOrigin).Seal(body, seq)
	return body
}

// These bodies are on disks and in running meshes, so they must never change. The seals were worked out by another program.
var frozenHeads = []struct {
	seq  uint64
	head Head
	body string
}{
	{1, Head{Topic: "prices/eu"}, "@prices/eu ~16aa24a73ef71cda payload"},
	{2, Head{}, "@ ~224d884e69300550 payload"},
	{3, Head{Topic: "a b/ü~", Headers: []Header{{"k=", "5%\n"}, {"k=", ""}}}, "@a%20b/ü%7E k%3D=5%25%0A k%3D= ~187d5df3f769f8be payload"},
	{MaxSeq, Head{Topic: "t", Version: 17}, "@t $keep=17 ~5ed8b91192eb6ba1 payload"},
	{
		5, Head{Topic: "t", Version: 17, Of: Source{sealedOrigin, 4, "an~na", 1500 * time.Millisecond}},
		"@t $keep=17 $of=" + string(sealedOrigin) + ".4 $by=an%7Ena $age=1500 ~9701506613318a7a payload",
	},
}

func TestHeadsAreFrozen(t *testing.T) {
	sealer := NewSealer(sealedOrigin)
	for _, test := range frozenHeads {
		if got := sealedBody(&test.head, "payload", test.seq); string(got) != test.body {
			t.Errorf("written as %q, want %q", got, test.body)
		}
		body := []byte(test.body)
		size := sealer.HeadLen(body, test.seq)
		if got, ok := ParseHead(body[:size]); !ok || !reflect.DeepEqual(got, test.head) || string(body[size:]) != "payload" {
			t.Errorf("%q is read as %+v (%v) and %q", body, got, ok, body[size:])
		}
		if sealer.HeadLen(body, test.seq-1) > 0 || NewSealer(sealedOrigin+"0").HeadLen(body, test.seq) > 0 {
			t.Errorf("%q has a head under another ID too", body)
		}
	}
}

func TestMalformedHeadsAreRefused(t *testing.T) {
	for _, words := range []string{
		"@a/+", "@a/#", "@a%0Ab", "@a%", "@a%zz", "@\xff", "@ k=v", "@t k", "@t =v", "@t k=%00", "@t  k=v", "@t $keep=0", "@t $keep=x",
		"@t $keep=4611686018427387905", "@t $of=" + string(sealedOrigin) + ".4 $by=a", "@t $keep=1 $by=a", "@t $keep=1 $of=x",
		"@t $keep=1 $of=" + string(sealedOrigin) + ".4 $by=%1B[2J", "@" + strings.Repeat("t", MaxTopic+1),
	} {
		if h, ok := ParseHead([]byte(words + unsealed)); ok {
			t.Errorf("%q is read as %+v", words, h)
		}
	}
	if h, ok := ParseHead([]byte("@t $later=1 k=v" + unsealed)); !ok || len(h.Headers) != 1 {
		t.Errorf("an unknown key of the protocol is not ignored: %+v, %v", h, ok)
	}
}

func TestCheckNamesTheLimit(t *testing.T) {
	for want, h := range map[string]Head{
		"limit is 255":  {Topic: strings.Repeat("t", MaxTopic+1)},
		"limit is 64":   {Topic: "t", Headers: make([]Header, MaxHeaders+1)},
		"limit is 4096": {Topic: "t", Headers: []Header{{"k", strings.Repeat(" ", MaxHead/3)}}},
		"reserved":      {Topic: "t", Headers: []Header{{"$keep", "1"}}},
		"wildcard":      {Topic: "a/+"},
		"control":       {Topic: "a\u009bb"},
		"empty":         {},
	} {
		if _, err := h.Check(); !errors.Is(err, ErrBadTopic) || !strings.Contains(err.Error(), want) {
			t.Errorf("the error is %v, want one with %q", err, want)
		}
	}
}

func TestTheLongestCopyFitsItsRoom(t *testing.T) {
	h := Head{Topic: "t"}
	size, _ := h.Check()
	h.Version = MaxVersion
	h.Of = Source{Origin(strings.Repeat("f", maxOrigin)), MaxSeq, strings.Repeat("~", MaxName), maxAge}
	if extra := len(AppendHead(nil, &h)) - size; extra > KeptRoom {
		t.Errorf("it takes %d bytes more, and there is room for %d", extra, KeptRoom)
	}
}

// Whatever stands before a right seal, the parser does not panic, and what it accepts is written and read back the same.
func FuzzHead(f *testing.F) {
	for _, test := range frozenHeads {
		words, _, _ := strings.Cut(test.body, sealMark)
		f.Add([]byte(words), []byte("pay ~load"))
	}
	sealer := NewSealer(sealedOrigin)
	f.Fuzz(func(t *testing.T, words, payload []byte) {
		body := bytes.Join([][]byte{words, payload}, []byte(unsealed))
		sealer.HeadLen(words, 1)
		if !bytes.Contains(words, []byte("~")) {
			sealer.Seal(body, 1)
		}
		head := body[:sealer.HeadLen(body, 1)]
		h, ok := ParseHead(head)
		if len(head) > 0 && SimpleTopic(head) != nil && (!ok || h.Topic != string(SimpleTopic(head))) {
			t.Fatalf("%q is simple, and is read as %+v (%v)", head, h, ok)
		}
		if !ok {
			return
		}
		again := sealedBody(&h, string(payload), 2)
		size := sealer.HeadLen(again, 2)
		if back, ok := ParseHead(again[:size]); !ok || !reflect.DeepEqual(back, h) || !bytes.Equal(again[size:], payload) {
			t.Fatalf("%+v is written as %q, and read as %+v", h, again, back)
		}
	})
}
