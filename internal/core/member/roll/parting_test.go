package roll

import (
	"slices"
	"testing"

	"hearsay/internal/core/wire"
)

func TestTheStoredFormatOfPartingMarks(t *testing.T) {
	for text, want := range map[string][]mark{
		`[{"p":18446744073709551615,"seq":46,"age_ms":1550}]`: {{Publisher: 1<<64 - 1, Seq: 46, AgeMS: 1550}},
		`[{},{},{},{},{}]`: nil,
		`[{"p":1},`:        nil,
		``:                 nil,
	} {
		if got := partingMarks([]wire.Header{{Key: "marks", Value: text}}); !slices.Equal(got, want) {
			t.Errorf("%s is read as %+v", text, got)
		}
	}
}
