package local

import (
	"bytes"
	"fmt"
	"testing"

	"hearsay/internal/nightly"
	"hearsay/lab/internal/fleet"
)

func TestATableThatNeedsSeveralAnswersIsReadWhole(t *testing.T) {
	nightly.Long(t)
	m := newMesh(t, 1, nil)
	const count = 20
	text := bytes.Repeat([]byte("x"), 60<<10)
	for i := range count {
		_, err := m.Post(t.Context(), 1, fleet.Post{Topic: fmt.Sprintf("t/%02d", i), Keep: true, Text: text})
		m.must(err)
	}
	values, err := m.Values(t.Context(), 1)
	m.must(err)
	if len(values) != count {
		t.Fatalf("%d values, want %d", len(values), count)
	}
	for i, v := range values {
		if v.Topic != fmt.Sprintf("t/%02d", i) || v.Text != string(text) {
			t.Errorf("value %d is of %q, and has %d bytes", i, v.Topic, len(v.Text))
		}
	}
}
