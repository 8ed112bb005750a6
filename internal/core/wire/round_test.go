package wire

import (
	"bytes"
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"
)

const (
	valueSource = " $of=" + originA + ".7 $by=anna $age=1500"
	valueBody   = "@prices/eu unit=EUR $keep=1798345547000" + valueSource + unsealed + "1.19"
)

func valueFrame(body string) string { return fmt.Sprintf("VALUE - %d\n%s\n", len(body), body) }

// roundFrames must never change, since peers of other releases send them.
var roundFrames = []string{
	"SUMS 0\n\n",
	"SUMS 4096\n00000000000000ab" + strings.Repeat("0", 4080) + "\n",
	valueFrame(valueBody),
	strings.Replace(valueFrame(valueBody), "-", ctxA, 1),
	valueFrame("@gone $keep=1 $ttl=5000 $hide=1" + valueSource + unsealed),
	"SYNCED 0\n", "SYNCED 1\n", "SYNCED 2\n",
}

func decodeWhole(t *testing.T, frame string) Round {
	t.Helper()
	var f Frame
	if n, err := Decode([]byte(frame), &f); n != len(frame) {
		t.Fatalf("Decode(%.200q) = %d, %v", frame, n, err)
	}
	checkDecode(t, []byte(frame))
	return f.Round
}

func TestFramesOfARoundRoundTrip(t *testing.T) {
	var got []Round
	for _, frame := range roundFrames {
		got = append(got, decodeWhole(t, frame))
	}
	head := Head{
		Topic: "prices/eu", Headers: []Header{{"unit", "EUR"}}, Version: 1798345547000,
		Of: Source{Origin: originA, Seq: 7, Name: "anna", Age: 1500 * time.Millisecond},
	}
	if got[0].Sums != nil || *got[1].Sums != (Sums{0xab}) || got[7].Synced != SyncedComplete {
		t.Errorf("they are read as %+v", got)
	}
	if !reflect.DeepEqual(got[2].Head, head) || string(got[2].Text) != "1.19" || got[2].Context.Valid() || !got[3].Context.Valid() {
		t.Errorf("a value is read as %+v", got[2])
	}
}

func TestTheLargestValueFitsAFrame(t *testing.T) {
	head := Head{Topic: "t", Version: MaxVersion, TTL: MaxTTL, Hidden: true}
	head.Of = Source{Origin: idA + ".7fffffffffffffff", Seq: MaxSeq, Name: SanitizeName(strings.Repeat("n", 1000)), Age: maxAge}
	size, err := head.Check()
	if err != nil {
		t.Fatal(err)
	}
	body := append(AppendHead(nil, &head), bytes.Repeat([]byte("x"), MaxBody-size)...)
	frame := AppendValue(nil, Context{Trace: TraceID{1}, Span: SpanID{1}}, body)
	if got := decodeWhole(t, string(frame)); len(frame) > MaxFrame || len(got.Text) != MaxBody-size {
		t.Errorf("the frame has %d bytes, and the limit is %d", len(frame), MaxFrame)
	}
}

func TestMalformedFramesOfARoundAreRefused(t *testing.T) {
	for name, frame := range map[string]string{
		"too few digests":         "SUMS 16\n0000000000000000\n",
		"capital digits":          strings.Replace(roundFrames[1], "ab", "AB", 1),
		"no digits":               strings.Replace(roundFrames[1], "ab", "xy", 1),
		"no newline":              "SUMS 0\nx",
		"an unknown end":          "SYNCED 3\n",
		"no head":                 valueFrame("1.19"),
		"no source":               valueFrame(strings.Replace(valueBody, valueSource, "", 1)),
		"no version":              valueFrame(strings.Replace(valueBody, " $keep=1798345547000", "", 1)),
		"a wildcard":              valueFrame(strings.Replace(valueBody, "/eu", "/#", 1)),
		"more than a message":     valueFrame(valueBody + strings.Repeat("x", MaxBody)),
		"a length beyond the end": "VALUE - 65921\n",
	} {
		if n, err := Decode([]byte(frame), new(Frame)); err == nil {
			t.Errorf("%s: %d bytes are taken", name, n)
		}
		checkDecode(t, []byte(frame))
	}
}
