package api

import (
	"bytes"
	"log/slog"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/iotest"

	"hearsay/peer/node"
)

func TestAnUploadHasTheLinesOfItsBodyWhereverItsPiecesEnd(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	parts := []string{"\n", "\n", "\r", "\r\n", "a", strings.Repeat("b", pieceBytes-2), strings.Repeat("c", 3*pieceBytes-1)}
	m := newUploadMemory(slog.New(slog.DiscardHandler))
	for range 1000 {
		var body []byte
		for range random.IntN(10) {
			body = append(body, parts[random.IntN(len(parts))]...)
		}
		want := slices.Collect(bytes.Lines(body))
		var wantLongest, wantLength int
		for i, line := range want {
			if len(LineText(line)) > wantLength {
				wantLongest = i + 1
				wantLength = len(LineText(line))
			}
		}
		sent := slices.Concat(byteOrderMark[:3*random.IntN(2)], body)
		u := newUpload(m, iotest.HalfReader(bytes.NewReader(sent)), len(sent))
		must(t, u.readAll(t.Context()))
		u.trimPrefix(byteOrderMark)
		if count, longest, length := u.measure(); count != len(want) || longest != wantLongest || length != wantLength {
			t.Fatalf("of %d lines, number %d has %d bytes; want %d, %d and %d", count, longest, length, len(want), wantLongest, wantLength)
		}
		var got [][]byte
		for lines := u.next(); len(lines) > 0; lines = u.next() {
			got = slices.AppendSeq(got, bytes.Lines(bytes.Clone(lines)))
		}
		if !slices.EqualFunc(got, want, bytes.Equal) || m.inUse() != 0 {
			t.Fatalf("the upload has %d of %d lines, and then holds %d bytes", len(got), len(want), m.inUse())
		}
		u.close()
	}
}

func TestReceiptsComeBackAsTheyWereAdded(t *testing.T) {
	want := []node.Receipt{{Seq: 1}, {Seq: 2}, {Seq: 4}, {Seq: 5, Transient: true}, {Seq: 5}, {Seq: 6}, {Seq: 1, Repeated: true}}
	var list receipts
	for _, r := range want {
		list.add(r)
	}
	var got []node.Receipt
	for r := range list.all {
		got = append(got, *r)
	}
	if !slices.Equal(got, want) || len(list.runs) != 5 {
		t.Errorf("%d runs have %+v", len(list.runs), got)
	}
}
