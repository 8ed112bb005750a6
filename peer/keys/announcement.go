package keys

import (
	"bytes"
	"crypto/hmac"
	"encoding/hex"
	"errors"
	"strconv"
	"sync/atomic"
	"time"

	"hearsay/internal/core/wire"
)

// The announcement of a keyed peer has a second line:
//
//	TIME MAC {MAC}
//
// TIME is in milliseconds since 1970, and there is one MAC for each key that the sender holds: 32 hex digits, the first
// half of an HMAC-SHA256 (RFC 2104, section 5) of all that stands before it.

const (
	wordLen = 16 // bytes of a MAC
	// replayAfter is how far behind the mesh time an announcement may be: more than packets take, and less than what a
	// peer says changes in.
	replayAfter = 30 * time.Second
	// maxMillis is the latest time that an announcement may carry, in the year 5138: fourteen digits.
	maxMillis = 99_999_999_999_999
)

// Sign returns the announcement with its second line.
func (r *Ring) Sign(now time.Time, announcement []byte) []byte {
	if r == nil {
		return announcement
	}
	keys := r.held.Load().keys
	b := make([]byte, 0, wire.MaxAnnouncement)
	b = append(append(b, announcement...), '\n')
	b = strconv.AppendInt(b, r.clock.now(now), 10)
	signed := len(b)
	for i := range keys {
		b = append(b, ' ')
		b = hex.AppendEncode(b, mac(keys[i].word[:], b[:signed])[:wordLen])
	}
	return b
}

// ErrReplay is for an announcement of a member that is too old: somebody has recorded it and sends it again.
var ErrReplay = errors.New("the announcement is old")

// Verify returns the announcement in a datagram without its second line. An error is ErrReplay or ErrOtherKey. The
// announcement comes with the error too, for whoever wants to know what a stranger says.
func (r *Ring) Verify(now time.Time, datagram []byte) (announcement []byte, err error) {
	announcement, proof, signed := bytes.Cut(datagram, []byte{'\n'})
	if r == nil {
		if signed {
			err = ErrOtherKey
		}
		return announcement, err
	}
	stamp, macs, _ := bytes.Cut(proof, []byte{' '})
	millis, ok := parseMillis(stamp)
	if !ok || len(macs) > MaxKeys*(2*wordLen+1) {
		return announcement, ErrOtherKey
	}
	text := datagram[:len(announcement)+1+len(stamp)]
	if !r.signed(text, macs) {
		return announcement, ErrOtherKey
	}
	if !r.clock.heard(now, millis) {
		return announcement, ErrReplay
	}
	return announcement, nil
}

// signed reports whether one of the MACs is right under one of our keys.
func (r *Ring) signed(text, macs []byte) bool {
	var want [2 * wordLen]byte
	keys := r.held.Load().keys
	for i := range keys {
		hex.Encode(want[:], mac(keys[i].word[:], text)[:wordLen])
		for m := range bytes.SplitSeq(macs, []byte{' '}) {
			if hmac.Equal(m, want[:]) {
				return true
			}
		}
	}
	return false
}

// Announcement returns the announcement in a datagram, without checking who sent it.
func Announcement(datagram []byte) []byte {
	announcement, _, _ := bytes.Cut(datagram, []byte{'\n'})
	return announcement
}

func parseMillis(b []byte) (millis int64, ok bool) {
	if len(b) == 0 || b[0] < '0' || b[0] > '9' {
		return 0, false
	}
	millis, err := strconv.ParseInt(string(b), 10, 64)
	return millis, err == nil && millis <= maxMillis
}

// clock tells the mesh time: our own clock's, or the latest that a member has told since, if that is later. So replays
// are known as such although the clocks of the members differ: a peer whose clock is behind learns the mesh time from
// the first announcement that it hears.
type clock struct {
	ahead atomic.Int64 // of our own clock, in milliseconds; never negative
}

func (c *clock) now(own time.Time) int64 {
	return min(own.UnixMilli()+c.ahead.Load(), maxMillis)
}

// heard takes the time of a member's announcement, and reports whether it is recent.
func (c *clock) heard(own time.Time, millis int64) bool {
	for {
		ahead := c.ahead.Load()
		late := min(own.UnixMilli()+ahead, maxMillis) - millis
		if late >= 0 {
			return late <= replayAfter.Milliseconds()
		}
		if c.ahead.CompareAndSwap(ahead, ahead-late) {
			return true
		}
	}
}
