package cli

import (
	"os"
	"slices"
	"strings"
	"testing"

	"hearsay/peer/api"
	"hearsay/peer/cli/internal/exit"
)

func TestWhoWaitsForItsPeerAndOutlastsARestart(t *testing.T) {
	t.Parallel()
	sh := newShell(t)
	sh.refuses(exit.BadUsage, "peer", "who", "--via", "ann")
	list := sh.start("who", "--wait", "--via", "ann").waitFor("trying again")
	patient := sh.start("who", "--watch", "--wait", "--via", "ann").waitFor("trying again")
	peer := sh.startPeer("ann")
	list.wantOutput("")
	patient.waitFor("watching")
	holder := sh.start("announce", "old")
	patient.waitFor("arrived  old")
	hasty := sh.start("who", "--watch").waitFor("watching")
	peer.end(os.Kill)
	holder.end(os.Kill)
	if code := hasty.wait(); code != exit.Failed || !strings.Contains(hasty.errs.String(), "add --wait") {
		t.Errorf("without --wait: exit %d, %s", code, hasty.errs.String())
	}
	sh.startPeer("ann")
	sh.start("announce", "new")
	patient.waitFor("arrived  new").end(os.Interrupt)
	patient.wantOutput("arrived  old at ann\nsilent   old at ann\narrived  new at ann\n")
}

func TestWhoShowsOnlyWhatHasChangedBetweenStreams(t *testing.T) {
	var view presenceView
	var got []string
	for _, stream := range []string{"present:a present:b present:c live: released:c", "present:cut", "present:b present:d live:"} {
		view.begin()
		for word := range strings.FieldsSeq(stream) {
			kind, id, _ := strings.Cut(word, ":")
			for _, shown := range view.take(api.PresenceEvent{Event: kind, Token: api.Token{ID: id}}) {
				got = append(got, shown.Event+":"+shown.ID)
			}
		}
	}
	if want := strings.Fields("present:a present:b present:c live: released:c silent:a arrived:d live:"); !slices.Equal(got, want) {
		t.Errorf("it shows %q, want %q", got, want)
	}
}
