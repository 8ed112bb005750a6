package outbox

import (
	"errors"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"hearsay/internal/core/plumtree"
	"hearsay/internal/core/wire"
)

func TestAPostIsRefusedOnlyForItsOwnFaults(t *testing.T) {
	text := []byte("x")
	header := []wire.Header{{Key: "k", Value: "v"}}
	for _, c := range []struct {
		post Post
		says string // empty if it is good
	}{
		{Post{}, ""},
		{Post{Copies: Unsynced}, ""},
		{Post{Copies: MaxCopies}, ""},
		{Post{Copies: Unsynced - 1}, "cannot be waited for"},
		{Post{Copies: MaxCopies + 1}, "cannot be waited for"},
		{Post{Transient: true}, ""},
		{Post{Transient: true, Copies: 1}, "no copies"},
		{Post{Transient: true, Key: "k"}, "cannot have an id"},
		{Post{Transient: true, Key: strings.Repeat("k", MaxKey+1)}, "cannot have an id"},
		{Post{Key: strings.Repeat("k", MaxKey)}, ""},
		{Post{Key: strings.Repeat("k", MaxKey+1)}, "the key has"},
		{Post{Topic: "t", TTL: time.Millisecond}, ""},
		{Post{Topic: "t", TTL: wire.MaxTTL}, ""},
		{Post{Topic: "t", TTL: time.Millisecond - 1}, "its limits are"},
		{Post{Topic: "t", TTL: wire.MaxTTL + 1}, "its limits are"},
		{Post{Topic: "t", Keep: true}, ""},
		{Post{Topic: "t", Keep: true, Replaces: "id"}, ""},
		{Post{Topic: "t", Replaces: "id"}, "set Keep"},
		{Post{Topic: "t", Keep: true, TTL: time.Second, Text: text}, ""},
		{Post{Topic: "t", Keep: true, TTL: time.Second}, "a deletion"},
		{Post{Topic: "t", Hidden: true, Headers: header}, ""},
		{Post{TTL: time.Second}, "needs a topic"},
		{Post{Hidden: true}, "needs a topic"},
		{Post{Keep: true}, "topic"},
		{Post{Headers: header}, "topic"},
		{Post{Topic: "a/#"}, "topic"},
	} {
		err := newDriver(Config{}, false).Prepare(&c.post)
		if (err == nil) != (c.says == "") || err != nil && !strings.Contains(err.Error(), c.says) {
			t.Errorf("%+v gets %v, want %q", c.post, err, c.says)
		}
	}
	if _, err := newDriver(Config{}, false).AcceptOwn(testStart, Post{Topic: "#"}, wire.Context{}, true); !errors.Is(err, wire.ErrBadTopic) {
		t.Errorf("a bad message of the peer itself gets %v", err)
	}
}

func TestATextMayFillWhatItsHeadLeaves(t *testing.T) {
	for _, c := range []struct {
		post     Post
		reserved int
	}{
		{Post{}, 0},
		{Post{Topic: "t"}, 0},
		{Post{Topic: "t", Keep: true}, wire.KeptRoom},
		{Post{Topic: "t", TTL: time.Second}, wire.KeptRoom},
		{Post{Topic: "t", Hidden: true}, wire.KeptRoom},
	} {
		p := c.post
		room := wire.MaxBody - c.reserved
		if p.Topic != "" {
			size, _ := p.head().Check()
			room -= size
		}
		p.Text = make([]byte, room)
		if err := p.Check(); err != nil {
			t.Errorf("%+v: %v", c.post, err)
		}
		p.Text = append(p.Text, 0)
		if err := p.Check(); !errors.Is(err, plumtree.ErrTooLong) || strings.Contains(err.Error(), "beside its topic") != (p.Topic != "") {
			t.Errorf("%+v with a byte more: %v", c.post, err)
		}
	}
}

func TestATransientTopicYieldsToASenderThatNeedsADisk(t *testing.T) {
	filter, _ := wire.ParseFilter("live/#")
	d := newDriver(Config{TransientTopics: []wire.Filter{filter}}, false)
	for _, c := range []struct {
		post              Post
		transient, hidden bool
	}{
		{Post{Topic: "live/a"}, true, false},
		{Post{Topic: "live/a", Copies: Unsynced}, true, false},
		{Post{Topic: "live/a", Copies: 1}, false, false},
		{Post{Topic: "live/a", Key: "k"}, false, false},
		{Post{Topic: "other"}, false, false},
		{Post{Topic: OwnTopics + "a"}, false, false},
		{Post{Topic: OwnTopics + "a", Transient: true}, true, true},
	} {
		p := c.post
		if err := d.Prepare(&p); err != nil || p.Transient != c.transient || p.Hidden != c.hidden {
			t.Errorf("%+v becomes %+v: %v", c.post, p, err)
		}
	}
}

func TestReadersSeeAKeyExactlyIfItFitsAndIsNoBridges(t *testing.T) {
	plain := Post{Topic: "a", Key: "an id that is longer than the mark of a bridge"}
	crowded := Post{Topic: "a", Key: strings.Repeat("k", 200), Text: make([]byte, wire.MaxBody-100)}
	for name, c := range map[string]struct {
		post         Post
		shown, warns bool
	}{
		"a short message": {plain, true, false},
		"a full one":      {crowded, false, true},
		"no key":          {Post{Topic: "a", Text: crowded.Text}, false, false},
		"a bridge's":      {Post{Topic: "a", Key: BridgeKey("b", "id", "a", nil)}, false, false},
	} {
		if shown, err := c.post.head().Key != "", c.post.CheckKey(); shown != c.shown || (err != nil) != c.warns {
			t.Errorf("%s: the key is shown: %t; %v", name, shown, err)
		}
	}
	crowded.Topic = ""
	if err := crowded.CheckKey(); err != nil {
		t.Errorf("a message without a topic never shows its key, but: %v", err)
	}
}

func TestATimeToLiveIsRoundedDownToWholeMilliseconds(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		p := Post{Topic: "a", TTL: time.Duration(rapid.Int64Range(int64(time.Millisecond), int64(time.Hour)).Draw(t, "TTL"))}
		if got := p.head().TTL; got != p.TTL.Truncate(time.Millisecond) {
			t.Errorf("a post with %v gets the time to live %v", p.TTL, got)
		}
	})
}
