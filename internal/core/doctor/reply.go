package doctor

import (
	"bytes"
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"hearsay/internal/core/wire"
)

// The doctor queries a peer with a HELLO that does not create a link, and uses the name Caller in it. Every peer answers with
// HELLO and CLOSE. A peer that recognizes the name then sends more. That is safe, because a real peer that happens to have this
// name stops reading after CLOSE. What follows depends on the HELLO's purpose:
//
//	purpose verify   the peer dials back to the port in the HELLO, and sends a Reply
//	purpose probe    the peer sends Padding

// Caller is the doctor's name in its announcements and HELLO.
const Caller = "(doctor)"

const (
	// DialBackFor is how long a peer tries to dial the doctor back. A lost SYN is sent again after one second.
	DialBackFor = 2 * time.Second
	// PaddingBytes is enough to fill two jumbo frames.
	PaddingBytes = 20 << 10
	// maxReply keeps a Reply within one small TCP segment, so that it arrives even on a path that drops large frames.
	maxReply = 1000
)

// Padding returns PaddingBytes of valid frames that have no effect.
func Padding() []byte {
	const frame = "PONG 1000000000\n"
	return bytes.Repeat([]byte(frame), PaddingBytes/len(frame))
}

// Reply is a peer's report to the doctor. Its wire format is:
//
//	REPORT TIME ADDRESS REASON ID HEARD
//	SHUFFLEREPLY CANDIDATE, once for each neighbor that fits
type Reply struct {
	Time      time.Time      // the peer's wall clock; sent as Unix milliseconds
	Dialled   netip.AddrPort // the address that the peer dialled back, which is the doctor's address as the peer sees it
	Reason    wire.Reason    // why TCP did not connect, or "busy" if the peer did not try; empty on success
	Answered  wire.ID        // the ID in the HELLO that answered the dial-back, if there was one
	Heard     bool           // the peer has received the doctor's announcement
	Neighbors []wire.Candidate
}

// Append appends the reply in its wire format.
func (r *Reply) Append(b []byte) []byte {
	end := len(b) + maxReply
	b = fmt.Appendf(b, "REPORT %d %s %s %s %t\n", r.Time.UnixMilli(), r.Dialled, cmp.Or(r.Reason, "-"), cmp.Or(r.Answered, "-"), r.Heard)
	for _, neighbor := range r.Neighbors {
		longer := wire.AppendShuffleReply(b, wire.ShuffleReply{Candidates: []wire.Candidate{neighbor}})
		if len(longer) > end {
			break
		}
		b = longer
	}
	return b
}

// ParseReply reads what Append wrote. It ignores further words and lines, which a later release may add.
func ParseReply(b []byte) (r Reply, ok bool) {
	line, rest, whole := bytes.Cut(b, []byte("\n"))
	words := strings.Split(string(line), " ")
	if !whole || len(words) < 6 || words[0] != "REPORT" {
		return Reply{}, false
	}
	millis, timeErr := strconv.ParseInt(words[1], 10, 64)
	dialled, addrErr := netip.ParseAddrPort(words[2])
	if timeErr != nil || addrErr != nil {
		return Reply{}, false
	}
	r.Time = time.UnixMilli(millis)
	r.Heard = words[5] == "true"
	r.Dialled = netip.AddrPortFrom(dialled.Addr().WithZone(""), dialled.Port())
	if reason := wire.Reason(words[3]); slices.Contains(wire.Reasons(), reason) {
		r.Reason = reason
	}
	if id, err := wire.ParseID(words[4]); err == nil {
		r.Answered = id
	}
	for line := range bytes.Lines(rest) {
		var f wire.Frame
		if used, _ := wire.Decode(line, &f); used > 0 && f.Verb == wire.VerbShuffleReply {
			r.Neighbors = append(r.Neighbors, f.Control.(*wire.ShuffleReply).Candidates...)
		}
	}
	return r, true
}
