package node

import (
	"errors"
	"testing"
	"time"

	"hearsay/peer/internal/lag"
)

func (l *readerLAN) wantReader(at *testNode, connected bool, waiting uint64, atRisk bool) {
	l.t.Helper()
	time.Sleep(2 * time.Second)
	list, err := at.Readers(l.t.Context())
	if err != nil || len(list) != 1 {
		l.t.Fatalf("the readers are %+v (%v)", list, err)
	}
	r := list[0]
	if r.Name != "billing" || r.Connected != connected || r.Waiting != waiting || r.More || r.AtRisk != atRisk || (r.LagMS >= 2000) != (waiting > 0) {
		l.t.Fatalf("the reader is %+v", r)
	}
}

func TestANamedReaderIsListedWithWhatItHasNotHandled(t *testing.T) {
	withReaderLAN(t, 2, 4*time.Minute, func(l *readerLAN) {
		here, there := l.nodes[0], l.nodes[1]
		here.sub.Close()
		sub := l.listen(here, ListenOptions{Name: "billing", Topics: []string{"orders"}})
		l.wantReader(there, true, 0, false)
		written := here.mustStatus().Values
		before, _ := here.Values(l.t.Context(), lag.Filters()...)
		l.post(there, Post{Topic: "other", Text: []byte("x")})
		readAMinute(sub)
		if after, _ := here.Values(l.t.Context(), lag.Filters()...); written.Count != 1 || after[0].ID() != before[0].ID() {
			l.t.Error("an idle reader writes its record")
		}

		for range 10 {
			l.post(there, Post{Topic: "orders", Text: []byte("x")})
		}
		time.Sleep(time.Second)
		handled := 0
		for range sub.All(l.t.Context()) {
			if handled++; handled == 3 {
				l.wantReader(there, true, 8, false) // it hangs in the third
				break
			}
		}
		if unread := here.mustStatus().Messages.Unread; unread != 7 {
			l.t.Errorf("%d are unread", unread)
		}
		if err := there.RemoveReader(l.t.Context(), "billing"); !errors.Is(err, ErrReaderConnected) {
			l.t.Errorf("a connected reader is removed: %v", err)
		}
		sub.Close()
		l.wantReader(there, false, 7, false)

		time.Sleep(3 * time.Minute)
		here.mustStatus()
		time.Sleep(time.Second)
		if s := here.mustStatus().Readers; s.AtRisk != 1 || s.Slowest != "billing" {
			l.t.Errorf("the status has %+v", s)
		}
		l.wantReader(there, false, 7, true)
		time.Sleep(3 * time.Minute)
		if list, err := there.Readers(l.t.Context()); err != nil || list[0].Waiting > 0 || list[0].Missed != 7 {
			l.t.Errorf("after the retention: %+v (%v)", list, err)
		}
		must(l.t, there.RemoveReader(l.t.Context(), "billing"))
		time.Sleep(time.Second)
		if err := here.RemoveReader(l.t.Context(), "billing"); !errors.Is(err, ErrNoReader) {
			l.t.Errorf("it is removed twice: %v", err)
		}
	})
}
