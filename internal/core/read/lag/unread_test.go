package lag

import (
	"testing"
	"time"

	"hearsay/internal/core/log/journaltest"
	"hearsay/internal/core/read/group"
)

func TestTheBacklogOfDroppedFiltersOmitsWhatTheMembersRead(t *testing.T) {
	peer, from := journaltest.Start(journaltest.Config{}, began), journaltest.NewPublisher(0)
	publish(peer, from, "a/x", 2)
	publish(peer, from, "a/y", 3)
	shards := []group.Progress{{UnreadAt: positionAt(from, 0)}}
	records := unreadRecords(&group.Summary{Name: "billing", Filters: []string{"a/x"}, Unread: []string{"a/#"}, Shards: shards})
	if len(records) != 1 {
		t.Fatalf("the records are %+v", records)
	}
	g := gaugeOf(records[0])
	if measure(t, g, peer); g.Count != 3 {
		t.Errorf("the gauge says %+v", g)
	}
	if got := unreadRecords(&group.Summary{Name: BridgePrefix + "shop", Unread: []string{"a/#"}, Shards: shards}); got != nil {
		t.Errorf("a bridge has the records %+v", got)
	}
}

func TestAShardShowsItsHoldersErrorOrElseTheLastDiscardedMessage(t *testing.T) {
	discarded := group.GivenUp{Text: GivenUp + "no paper", At: began}
	saved := began.Add(time.Minute)
	for text, want := range map[string]Failure{
		"no ink":       {Text: "no ink", At: saved.UnixMilli(), Lasts: true},
		discarded.Text: {Text: discarded.Text, At: began.UnixMilli(), Lasts: true},
		"":             {Text: discarded.Text, At: began.UnixMilli()},
	} {
		if got := failureOf(&group.Progress{Error: text, Saved: saved, GivenUp: discarded}); got != want {
			t.Errorf("with the error %q the failure is %+v, want %+v", text, got, want)
		}
	}
}
