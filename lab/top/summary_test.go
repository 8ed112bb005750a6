package top

import (
	"strings"
	"testing"

	"hearsay/lab/control"
	"hearsay/lab/watch"
)

func TestSummaryOfAMessageThatNoPeerHas(t *testing.T) {
	for want, last := range map[string]*watch.MessageView{
		"last message died with its publisher": {Died: true, Took: -1},
		"last message 0/3":                     {Owed: 3, Took: -1},
	} {
		var st control.Status
		st.Last = last
		if got := Summary(&st); !strings.Contains(got, want) || strings.Contains(got, "unknown") {
			t.Errorf("want %q in %q", want, got)
		}
	}
}
