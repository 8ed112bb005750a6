package wire

// OldestRelease is the oldest release that a peer links with. All releases since 0.2 speak the same
// protocol version, so only the capability flags show that a peer is older.
const OldestRelease = "0.10.0"

// The capability flags in the Count of a NoteCan. Peers of the releases 0.10.0 and 0.11.0 use a
// feature on a link only if its flag is set, so a peer sends all flags of CanAll.
const (
	canRounds    = 1 << iota // SUMS, VALUE and SYNCED frames
	CanOnlyVisit             // the peer is short-lived, so other peers should not rely on it
	canLanes                 // LANE frames, and messages with a time to live
	canTell                  // the notes "tell" and "takeover"
	canHold                  // the note "held"
	canGauge                 // the note "line"
	canCompare               // the note "compare"
	canTakeEarly             // the note "early"

	// CanAll has the flags that a peer requires of its neighbors.
	CanAll = canRounds | canLanes | canTell | canHold | canGauge | canCompare | canTakeEarly
)

// Support says whether a peer's release is recent enough for a link.
type Support uint8

// The values of Support.
const (
	SupportUnknown Support = iota
	Supported
	Outdated // the release is older than OldestRelease
)

// Support returns what f reveals about its sender's release. f must be a frame that follows the
// handshake, and all frames before it must have revealed nothing.
//
// A supported peer sends its NoteCan before any PONG, ROOT or frame of the broadcast. The releases
// up to 0.3.0 send no NoteCan, so one of those frames reveals them.
func (f *Frame) Support() Support {
	note, isNote := f.Note()
	switch {
	case note.Kind == NoteCan && note.Count&CanAll == CanAll:
		return Supported
	case note.Kind == NoteCan:
		return Outdated
	case isNote:
		return SupportUnknown
	case f.Verb == VerbPong, f.Verb == VerbRoot, f.Verb >= VerbOrigin:
		return Outdated
	}
	return SupportUnknown
}

// PeekSupport is like [Frame.Support], for the bytes that follow a handshake.
func PeekSupport(b []byte) Support {
	var f Frame
	for {
		used, _ := Decode(b, &f) // the caller meets the same error when it decodes b
		if used == 0 {
			return SupportUnknown
		}
		if support := f.Support(); support != SupportUnknown {
			return support
		}
		b = b[used:]
	}
}
