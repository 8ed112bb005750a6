package api

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"hearsay/peer/internal/format/importline"
	"hearsay/peer/node"
)

// valueLines sets so many topics to a text of 1000 bytes.
func valueLines(count int) string {
	var lines strings.Builder
	for i := range count {
		fmt.Fprintf(&lines, `{"topic":"t/%d","keep":true,"text":"%01000d"}`+"\n", i, i)
	}
	return lines.String()
}

func TestImportTakesALongBodyAndStopsAtTheBadLine(t *testing.T) {
	t.Parallel()
	const count = 3000 // three buffers
	for name, test := range map[string]struct {
		line   string
		status int
	}{
		"not JSON":      {"oops", http.StatusBadRequest},
		"a bad topic":   {`{"topic":"#","text":""}`, http.StatusBadRequest},
		"a long text":   {`{"text":"` + strings.Repeat("x", 70_000) + `"}`, http.StatusRequestEntityTooLarge},
		"no line's end": {strings.Repeat("x", 3*importline.MaxBytes), http.StatusRequestEntityTooLarge},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n, s := serveNode(t, node.Config{Name: "ann", Data: t.TempDir()})
			body := valueLines(count) + "\r\n" + test.line + "\n" + valueLines(2*count)
			result, err := NewClient(s.Addr()).Import(t.Context(), []byte(body), "")
			refusal, _ := err.(*Refusal)
			if refusal == nil || refusal.Status != test.status || result.Line != count+2 || result.Set != count {
				t.Errorf("it answers %+v (%v)", result, err)
			}
			values, err := n.Values(t.Context())
			must(t, err)
			for _, m := range values {
				if want := fmt.Sprintf("%01000s", m.Topic[len("t/"):]); string(m.Text) != want {
					t.Fatalf("%s has %q", m.Topic, m.Text)
				}
			}
			if len(values) != count {
				t.Errorf("%d values", len(values))
			}
		})
	}
}

func TestImportStopsWhereTheTableIsFull(t *testing.T) {
	t.Parallel()
	n, s := serveNode(t, node.Config{Name: "ann", RetainBytes: 8 << 20})
	result, err := NewClient(s.Addr()).Import(t.Context(), []byte("\n"+valueLines(3000)), "")
	refusal, _ := err.(*Refusal)
	if refusal == nil || refusal.Status != http.StatusConflict || result.Set == 0 || result.Line != result.Set+2 {
		t.Errorf("it answers %+v (%v)", result, err)
	}
	status, err := n.Status(t.Context())
	must(t, err)
	if v := status.Values; v.Count != result.Set || v.Bytes > v.Limit {
		t.Errorf("%d were set, and the table has %+v", result.Set, v)
	}
}
