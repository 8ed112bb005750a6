package top

import (
	"strings"
	"testing"

	"hearsay/lab/internal/control"
	"hearsay/lab/internal/watch"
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

func TestWhatTheLabMissedIsNotCalledLost(t *testing.T) {
	var st control.Status
	st.Figures.Lost = 300
	if got := Summary(&st); !strings.Contains(got, "300 lost") {
		t.Errorf("with all events: %s", got)
	}
	st.Figures.Untold = 400
	if got := Summary(&st); !strings.Contains(got, "the lab lost count: it missed 400 events, and cannot confirm 300 deliveries") {
		t.Errorf("without some: %s", got)
	}
}

func TestAVisitorWithoutALinkIsNamed(t *testing.T) {
	var shop watch.PeerView
	shop.Name, shop.ID, shop.Visitor, shop.Unlinked = "shop", "abcd", true, "shop has no link"
	var st control.Status
	st.Peers, st.Cut = []watch.PeerView{shop}, [][]int{{1}, {2, 601}}
	st.Figures.Meshed, st.Figures.Parts = true, 2
	if got := Summary(&st); !strings.Contains(got, "shop has no link") || strings.Contains(got, "each side") {
		t.Errorf("the summary is %s", got)
	}
	if got := Rows(&st)[1]; !strings.Contains(got, "gone") || strings.Contains(got, "abcd") {
		t.Errorf("the row is %s", got)
	}
}
