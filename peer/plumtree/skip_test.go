package plumtree

import (
	"testing"
	"time"
)

// A newcomer is owed what was published since it started, and gets no more.
func TestNewcomerIsSent(t *testing.T) {
	c := newTalk(t, 1)
	c.msg(1, 'a', 1, 0)
	c.msg(1, 'b', 1, 0)
	c.wait(time.Minute)
	c.msg(1, 'a', 2, 0)
	c.said = nil
	c.up(2, 10*time.Second)
	c.want("it is told what there is, and what is too old for it", "2 IHAVE a.2", "2 SKIP b.1", "2 IHAVE")
	c.say(2, "IHAVE")
	c.say(2, "FOLLOW")
	c.want("it gets what is new", "2 SKIP a.1", "2 MSG a2")
	c.say(2, "GRAFT b.0")
	c.want("what is older it gets if it asks for it", "2 MSG b1")
}

func TestNewcomer(t *testing.T) {
	c := newTalk(t, 2)
	c.say(1, "SKIP 90s a.79")
	c.msg(1, 'a', 80, time.Second)
	c.want("what is older than we are is not waited for", "deliver a80", "2 SKIP a.79", "2 MSG a80")
	c.say(1, "SKIP 5s b.9")
	c.msg(1, 'b', 10, time.Second)
	c.wait(2 * graftDelayMin)
	c.want("what is not is asked for, from the beginning", "1 GRAFT b.0")
}

func TestNewcomerWithHistory(t *testing.T) {
	c := newTalk(t, 1, func(c *Config) { c.History = true })
	c.say(1, "SKIP 90s a.79")
	c.wait(2 * graftDelayMin)
	c.want("it wants everything", "1 GRAFT a.0")
	c.msg(1, 'a', 1, 2*time.Minute)
	c.want("and delivers it", "deliver a1")
}

// One neighbor's word is not enough to give up history, either.
func TestHistoryIsNotGivenUp(t *testing.T) {
	c := newTalk(t, 2, func(c *Config) { c.History = true })
	c.say(1, "SKIP 90s a.5")
	c.say(2, "IHAVE a.6")
	c.wait(2 * graftDelayMin)
	c.want("it asks the first", "1 GRAFT a.0")
	c.say(1, "GAP 90s a.5")
	c.msg(1, 'a', 6, time.Second)
	c.wait(2 * graftDelayMin)
	c.want("then the other", "2 GRAFT a.0")
	c.msg(2, 'a', 1, 2*time.Minute)
	c.want("which has it", "deliver a1")
}

// An older peer lacks messages that a newcomer skipped, and has no better neighbor.
func TestNewcomerFetches(t *testing.T) {
	c := newTalk(t, 3)
	c.say(1, "SKIP 90s a.3")
	c.msg(1, 'a', 4, time.Second)
	c.want("a newcomer", "deliver a4", "2 SKIP a.3", "3 SKIP a.3", "2 MSG a4", "3 MSG a4")
	c.say(2, "GRAFT a.1")
	c.want("it asks its neighbors", "1 GRAFT a.1", "2 GRAFT a.1", "3 GRAFT a.1")
	c.say(2, "GRAFT a.1")
	c.want("but not all the time")
	c.msg(1, 'a', 2, 2*time.Minute)
	c.want("what comes is not delivered")
	c.msg(1, 'a', 5, 0)
	c.want("meanwhile new messages go on", "deliver a5", "2 MSG a5", "3 MSG a5")
	c.msg(1, 'a', 3, 2*time.Minute)
	c.say(2, "GRAFT a.1")
	c.wait(time.Second)
	c.want("when all have come, the older peer gets them as soon as it asks again", "2 SKIP a.1", "2 MSG a2", "2 MSG a3", "2 MSG a4", "2 MSG a5")
	c.say(3, "GRAFT a.1")
	c.wait(time.Second)
	c.want("like anybody", "3 SKIP a.1", "3 MSG a2", "3 MSG a3", "3 MSG a4", "3 MSG a5")
	c.say(3, "GRAFT a.0")
	c.want("but not the first", "1 GRAFT a.0", "2 GRAFT a.0", "3 GRAFT a.0")
}

// Whoever begins with an older message than it had to needs all that come after it.
func TestNewcomerBeginsEarlier(t *testing.T) {
	c := newTalk(t, 2)
	c.say(1, "SKIP 90s a.5")
	c.msg(2, 'a', 3, 2*time.Minute)
	c.wait(2 * graftDelayMin)
	c.want("the first neighbor has the rest", "1 GRAFT a.3", "1 MSG a3", "1 SKIP a.2", "2 SKIP a.5")
}

// Origins that say nothing any more are known to newcomers, too.
func TestNewcomerTellsWhatItSkips(t *testing.T) {
	c := newTalk(t, 2)
	c.say(1, "SKIP 90s a.3")
	c.wait(2 * ihaveDelay)
	c.want("others may be owed that", "2 SKIP a.3")
	c.say(2, "GRAFT a.1")
	c.want("then it is fetched", "1 GRAFT a.1", "2 GRAFT a.1")
	c.msg(1, 'a', 2, 2*time.Minute)
	c.want("and passed on, since nothing comes before it here", "2 IHAVE a.2", "2 SKIP a.1", "2 MSG a2")
}

func TestSkippedMessagesAreGone(t *testing.T) {
	c := newTalk(t, 2)
	c.say(1, "SKIP 90s a.3")
	c.msg(1, 'a', 4, time.Second)
	c.say(2, "GRAFT a.1")
	c.say(1, "GAP 90s a.3")
	c.wait(gapPatience)
	c.said = nil
	c.say(2, "GRAFT a.1")
	c.want("nobody has them, so the older peer is told", "2 GAP a.3", "2 MSG a4")
}

// A newcomer that fetches skipped messages asks from the beginning, and has later ones all the same.
func TestGraftDoesNotTakeBackMarks(t *testing.T) {
	c := newTalk(t, 1)
	c.msg(1, 'a', 1, 0)
	c.say(1, "IHAVE a.5")
	c.say(1, "GRAFT a.0")
	c.want("it gets what it asks for", "deliver a1", "1 MSG a1")
	c.wait(2 * graftDelayMin)
	c.want("and is asked for what it has announced", "1 GRAFT a.1")
}

func TestNewcomerCatchesUp(t *testing.T) {
	c := newTalk(t, 0)
	c.up(1, time.Hour)
	c.follow(1)
	c.say(1, "IHAVE a.94")
	c.say(1, "IHAVE")
	c.want("it asks at once, and its neighbor knows from where on", "1 IHAVE", "1 GRAFT", "1 FOLLOW")
	c.say(1, "SKIP 90s a.92")
	c.msg(1, 'a', 93, time.Second)
	c.msg(1, 'a', 94, time.Second)
	c.want("what it is owed", "deliver a93", "deliver a94")
	if len(c.caughtUp) != 1 || c.caughtUp[0] != "2 of 2 on 1" {
		t.Errorf("it has caught up with %q", c.caughtUp)
	}
}

// The time that a newcomer passes on is that of the link on which it began, whatever others say in between.
func TestSkipOfAnotherLink(t *testing.T) {
	c := newTalk(t, 2)
	c.say(1, "SKIP 70s a.20")
	c.say(2, "SKIP 90s a.11")
	c.msg(1, 'a', 21, 0)
	if age := c.tree.now - c.tree.byName[letter('a')].SkippedAt; age != 70*time.Second {
		t.Errorf("message 20 is said to be %v old", age)
	}
}

// A peer that lacks a few messages does not make a newcomer fetch the whole history.
func TestNewcomerFetchesNoMore(t *testing.T) {
	n := newNetwork(t, 1)
	speaker := n.start()
	var last [2]*peer
	for i, count := range []int{1000, 5} {
		speaker.say(count)
		n.run(5 * time.Second)
		last[i] = n.start()
		n.join(last[i], speaker)
		if n.run(time.Second); i == 0 {
			n.cut(last[i], speaker)
		}
	}
	speaker.say(1)
	n.run(time.Second)
	n.join(last[0], last[1])
	n.run(time.Minute)
	if s := last[0].tree.Stats(); s.Delivered != 6 || s.Retained != 6 {
		t.Errorf("it delivered %d messages and keeps %d, want 6", s.Delivered, s.Retained)
	}
}
