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

	"hearsay/peer/wire"
)

// The doctor asks a peer by a HELLO that makes no link, under the name Caller. Every peer answers with HELLO and CLOSE. One that
// knows the name goes on after that, where a peer that happens to have this name no longer reads:
//
//	purpose verify   it dials the HELLO's port back, and sends a Reply
//	purpose probe    it sends Padding

// Caller is the doctor's name in its announcements and HELLO.
const Caller = "(doctor)"

const (
	// DialBackFor is how long a peer tries to dial the doctor back. A lost SYN is sent again after one second.
	DialBackFor = 2 * time.Second
	// PaddingBytes fill two jumbo frames.
	PaddingBytes = 20 << 10
	// maxReply keeps a Reply within one small segment, so that it passes where large frames do not.
	maxReply = 1000
)

// Padding is PaddingBytes of valid frames that mean nothing.
func Padding() []byte {
	const frame = "PONG 1000000000\n"
	return bytes.Repeat([]byte(frame), PaddingBytes/len(frame))
}

// Reply is what a peer tells the doctor:
//
//	REPORT TIME ADDRESS REASON ID HEARD
//	SHUFFLEREPLY CANDIDATE, once for each neighbor that fits
type Reply struct {
	Time      time.Time      // by the peer's clock; milliseconds since 1970 on the wire
	Dialled   netip.AddrPort // where it dialled back: the doctor's address as the peer sees it
	Reason    wire.Reason    // why TCP did not connect, or busy if it did not try; empty if it connected
	Answered  wire.ID        // who said HELLO there, if anybody did
	Heard     bool           // the doctor's announcement has reached it
	Neighbors []wire.Candidate
}

// Append appends the reply as it is sent.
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
