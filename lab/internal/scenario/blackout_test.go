package scenario

import (
	"slices"
	"testing"

	"hearsay/internal/nightly"
	"hearsay/lab/internal/fleet"
	"hearsay/lab/internal/fleet/simfleet"
	"hearsay/lab/internal/watch"
)

// The readers and peer 4 are away, and the power fails under traffic.
const darkStory = `read: all, send: {from: [1, 2, 3], rate: 200/s}, sleep: 1s, read: none, kill: 4, send: {from: 2, topic: t, keep: true, text: x},
  sleep: 1s, blackout: {for: 5s}, start: 4, wait: meshed, read: all, sleep: 1s, stop: send`

func TestWithDataEveryAcknowledgedMessageIsReadAfterABlackout(t *testing.T) {
	unacknowledged := 0
	for seed := range uint64(4) {
		res := sketch{"data: true", darkStory, "unread: 0, silent: 0, lost: 0, expired: 0, duplicated: 0, unexpected: 0, values: {t: x}"}.run(t, seed, nil)
		wantHolds(t, res)
		for _, m := range res.Messages {
			if !m.Saved {
				unacknowledged++
			} else if m.Owed != 3 {
				t.Fatalf("seed %d: message %d is owed to %d peers, want all others, also those that were off", seed, m.Number, m.Owed)
			}
		}
	}
	if unacknowledged == 0 {
		t.Error("the power never failed between a publication and its sync")
	}
}

func TestWithoutDataABlackoutLosesMessagesAndReadersAreTold(t *testing.T) {
	res := sketch{"", darkStory, "unread: {at-least: 400}, silent: 0, lost: 0, values: {t: null}, unread: 0"}.run(t, 1, nil)
	wantFails(t, res, "unread", "at peer-1, the reader lacks")
	res.Verdict.Expectations = res.Verdict.Expectations[:4]
	wantHolds(t, res)
	if res.Reader.Gaps < 4 {
		t.Errorf("each reader should be told of a gap: %+v", res.Reader)
	}
}

func TestABlackoutEndsItsPeersAtOneInstantAndNoOthers(t *testing.T) {
	res := sketch{"", "send: {count: 1}, blackout: {peers: [2, 3], for: 1m}", "meshed: {within: 10s, after: blackout}"}.run(t, 1, nil)
	wantHolds(t, res)
	ended := slices.DeleteFunc(slices.Clone(res.Peers), func(l watch.Life) bool { return l.Ended.IsZero() })
	if len(res.Peers) != 6 || len(ended) != 2 || ended[0].Peer != 2 || ended[1].Peer != 3 || !ended[0].Ended.Equal(ended[1].Ended) {
		t.Errorf("the runs are %+v", res.Peers)
	}
}

func TestReadersAreNotWaitedForAcrossACut(t *testing.T) {
	const cut = `read: all, partition: "1,2/3,4", send: {from: 1, count: 5}, wait: delivered`
	wantHolds(t, sketch{"data: true", cut + ", heal: all", "unread: 0, silent: 0"}.run(t, 1, nil))
	wantHolds(t, sketch{"data: true", cut, "unread: {at-least: 10, at-most: 10}, silent: 0"}.run(t, 1, nil))
}

// amnesic is a fleet in which peer 4 never has what is older than its run.
type amnesic struct{ *simfleet.Fleet }

func (f amnesic) Watch(tell func(fleet.Event)) func() {
	return f.Fleet.Watch(func(e fleet.Event) {
		if e.Kind != fleet.Recovered || e.Peer != 4 {
			tell(e)
		}
	})
}

func TestAPeerThatDoesNotCatchUpAfterABlackoutHasLostMessages(t *testing.T) {
	nightly.Long(t)
	res := sketch{"data: true", darkStory, "lost: 0"}.run(t, 1, func(f *simfleet.Fleet) fleet.Fleet { return amnesic{f} })
	wantFails(t, res, "lost", "peer-4 lacks message")
}

func TestAMessageOnTheDiskOfAPeerThatIsDownIsPendingUntilItReturns(t *testing.T) {
	const alone = "isolate: 1, send: {from: 1, count: 5}, sleep: 10s, kill: 1, heal: all"
	res := sketch{"data: true", alone, "lost: 0"}.run(t, 1, nil)
	if f := res.Verdict.Figures; f.Pending != 15 || f.NeverRead != 0 || f.Lost != 0 {
		t.Errorf("pending %d, never read %d, lost %d; want 15, 0, 0", f.Pending, f.NeverRead, f.Lost)
	}
	wantHolds(t, sketch{"data: true", alone + ", blackout: all, start: 1", "lost: 0, reliability: {at-least: 100%}"}.run(t, 1, nil))
}

func TestWhatExpiresWhileAPeerIsOffIsNotLost(t *testing.T) {
	s := sketch{"data: true\noptions: {retain: 20s}", "kill: 4, send: {from: 1, count: 5}, sleep: 1m, start: 4", "lost: 0, expired: {at-least: 5, at-most: 5}"}
	wantHolds(t, s.run(t, 1, nil))
}
