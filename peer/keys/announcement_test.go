package keys

import (
	"bytes"
	"errors"
	"strings"
	"testing"
	"time"

	"hearsay/internal/core/wire"
)

var (
	now  = time.UnixMilli(1_800_000_000_000)
	line = []byte("HEARSAY 1 0b7c9d2e51f04a68b3c7d2e9f0a1b2c3 peer-1 49152 2/3 1/6 - 0 - -")
)

func testKey() Key {
	k, err := Parse(Generate())
	if err != nil {
		panic(err)
	}
	return k
}

func isStranger(err error) bool {
	e, ok := errors.AsType[*wire.Error](err)
	return ok && e.Reason == wire.ReasonKey
}

func TestAnnouncements(t *testing.T) {
	old, common, next := testKey(), testKey(), testKey()
	sender, receiver := New(old, common), New(common, next)
	signed := sender.Sign(now, line)
	if got, err := receiver.Verify(now, signed); err != nil || !bytes.Equal(got, line) {
		t.Errorf("%q: %q, %v", signed, got, err)
	}
	if _, err := New(next).Verify(now, signed); !isStranger(err) {
		t.Errorf("another key: %v", err)
	}
	for i := range signed {
		for bit := range 8 {
			changed := bytes.Clone(signed)
			changed[i] ^= 1 << bit
			_, err := New(common).Verify(now, changed)
			if inOld := i >= len(signed)-4*wordLen-1 && i < len(signed)-2*wordLen; !inOld && !isStranger(err) {
				t.Fatalf("bit %d of byte %d changed: %v", bit, i, err)
			}
		}
	}
	for _, bad := range []string{"", "\n", string(line), string(line) + "\n", string(line) + "\n1800000000000", string(line) + "\n1800000000000 ",
		string(line) + "\n1800000000000 " + strings.Repeat("0", 2*wordLen), strings.TrimSuffix(string(signed), string(signed[len(signed)-1:]))} {
		if _, err := New(common).Verify(now, []byte(bad)); !isStranger(err) {
			t.Errorf("%q: %v", bad, err)
		}
	}
	longest := New(old, common, next).Sign(now, []byte(longestAnnouncement()))
	if len(longest) > wire.MaxAnnouncement {
		t.Errorf("the longest announcement has %d bytes, and %d fit", len(longest), wire.MaxAnnouncement)
	}
}

func longestAnnouncement() string {
	id := wire.ID(strings.Repeat("f", wire.IDLen))
	return string(wire.AppendAnnouncement(nil, wire.Announcement{
		ID: id, Name: strings.Repeat("n", wire.MaxName), Port: 65535, Slots: wire.Slots{Out: 255, Links: 255, In: 255, Serve: 255},
		Root: id, RootSeq: wire.MaxSeq, Seeking: true, Context: wire.Context{Trace: wire.TraceID{1}, Span: wire.SpanID{1}, Sampled: true},
	}))
}

func TestOpenMesh(t *testing.T) {
	var open *Ring
	if got := open.Sign(now, line); !bytes.Equal(got, line) {
		t.Errorf("signed without a key: %q", got)
	}
	if got, err := open.Verify(now, line); err != nil || !bytes.Equal(got, line) {
		t.Errorf("%q, %v", got, err)
	}
	if got, err := open.Verify(now, New(testKey()).Sign(now, line)); !isStranger(err) || !bytes.Equal(got, line) {
		t.Errorf("of a keyed mesh: %q, %v", got, err)
	}
}

func TestReplays(t *testing.T) {
	key := testKey()
	recorded := New(key).Sign(now, line)
	r := New(key)
	for _, test := range []struct {
		after time.Duration
		err   error
	}{{0, nil}, {29 * time.Second, nil}, {31 * time.Second, ErrReplay}, {time.Hour, ErrReplay}} {
		if _, err := r.Verify(now.Add(test.after), recorded); err != test.err {
			t.Errorf("after %v: %v, want %v", test.after, err, test.err)
		}
	}
}

// The members' clocks may show anything: all understand each other once they have heard the one that is ahead, and
// replays are still known.
func TestClocks(t *testing.T) {
	key := testKey()
	clocks := []time.Time{time.Unix(0, 0), now, now.Add(time.Hour), time.Date(2099, 1, 1, 0, 0, 0, 0, time.UTC), time.Date(9999, 1, 1, 0, 0, 0, 0, time.UTC)}
	for _, ours := range clocks {
		for _, theirs := range clocks {
			a, b := New(key), New(key)
			// One of the first two may be dropped as a replay, but not both, and none afterwards.
			_, err1 := b.Verify(theirs, a.Sign(ours, line))
			_, err2 := a.Verify(ours, b.Sign(theirs, line))
			if err1 != nil && err2 != nil {
				t.Errorf("%v and %v: neither understands the other", ours, theirs)
			}
			recorded := a.Sign(ours, line)
			for _, later := range []time.Duration{0, time.Minute, time.Hour} {
				if _, err := b.Verify(theirs.Add(later), a.Sign(ours.Add(later), line)); err != nil {
					t.Errorf("%v to %v after %v: %v", ours, theirs, later, err)
				}
				if _, err := a.Verify(ours.Add(later), b.Sign(theirs.Add(later), line)); err != nil {
					t.Errorf("%v to %v after %v: %v", theirs, ours, later, err)
				}
			}
			if max(ours.Year(), theirs.Year()) > 5138 {
				continue // beyond the last time there is, replays are not known any more
			}
			if _, err := b.Verify(theirs.Add(time.Hour), recorded); err != ErrReplay {
				t.Errorf("%v to %v: a replay after an hour: %v", ours, theirs, err)
			}
		}
	}
}

func FuzzVerify(f *testing.F) {
	key, err := Parse("hearsay-key-1:" + encoding.EncodeToString(append(make([]byte, secretLen), checksum(make([]byte, secretLen))...)))
	if err != nil {
		f.Fatal(err)
	}
	f.Add(line)
	f.Add(New(key).Sign(now, line))
	f.Add(New(key, testKey(), key).Sign(now, line))
	r := New(key)
	f.Fuzz(func(t *testing.T, data []byte) {
		r.clock.ahead.Store(0)
		got, err := r.Verify(now, data)
		if !bytes.HasPrefix(data, got) {
			t.Errorf("%q is no part of %q", got, data)
		}
		if err != nil && err != ErrReplay && !isStranger(err) {
			t.Errorf("an error of another kind: %v", err)
		}
	})
}
