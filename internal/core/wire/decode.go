package wire

import (
	"bytes"
	"strconv"
)

// MaxFrame is the longest frame in bytes: whoever reads into a buffer of this size never needs another.
const MaxFrame = MaxLine + MaxBody + 1

// Decode decodes the frame at the beginning of buf into f and returns how many bytes it has. If buf
// holds only the beginning of a frame, n is 0, err is nil and f says nothing; a line or body over its
// limit is an error as soon as that can be seen, so MaxFrame bytes never ask for more.
//
// An error is an *Error. The connection cannot be read any further after it, n is 0 and f says
// nothing, except that f.Control is a *Hello with nothing but its Version if that is not ours.
//
// A MSG allocates nothing: the slices of f.Msg are parts of buf. So is the text of a VALUE. Other frames have no part in buf.
// Their IDs, Origins and Names share one copy of the line; to keep few of many for long, clone them.
func Decode(buf []byte, f *Frame) (n int, err error) { return new(Decoder).Decode(buf, f) }

// Decode has the same results as the function Decode.
func (d *Decoder) Decode(buf []byte, f *Frame) (n int, err error) {
	if n = d.quickMsg(buf, f); n > 0 {
		return n, nil
	}
	head := bytes.IndexByte(buf[:min(len(buf), MaxLine)], '\n')
	if head < 0 {
		if len(buf) >= MaxLine {
			f.reset()
			return 0, &Error{ReasonLine, "no newline among " + strconv.Itoa(MaxLine) + " bytes, got " + excerpt(buf)}
		}
		return 0, nil
	}
	var e *Error
	switch {
	case isMsg(buf):
		n, e = f.decodeMsg(buf, head)
	case hasRoundBody(buf[:head]):
		n, e = f.decodeRound(buf, head)
	default:
		n, e = head+1, decodeControl(buf[:head], f)
	}
	if e != nil {
		if e.Reason != ReasonVersion {
			f.reset()
		}
		return 0, e
	}
	return n, nil
}

// reset empties the frame, but for the memory of its marks.
func (f *Frame) reset() { *f = Frame{Marks: f.Marks[:0]} }

// decodeControl decodes the line of any frame but MSG.
func decodeControl(line []byte, f *Frame) *Error {
	c := cursor{line: line}
	verb := c.word()
	f.reset()
	switch string(verb) {
	case "IHAVE":
		f.Verb, f.Marks = VerbIHave, c.marks(f.Marks)
		return c.end()
	case "GRAFT":
		f.Verb, f.Marks = VerbGraft, c.marks(f.Marks)
		return c.end()
	case "FOLLOW":
		f.Verb = VerbFollow
		return c.end()
	case "PRUNE":
		f.Verb = VerbPrune
		return c.end()
	case "CLOCK":
		f.Verb, f.Time = VerbClock, c.time("the clock")
		return c.end()
	case "HOLD":
		f.Verb, f.Hops = VerbHold, int(c.number("the hops", 0, MaxHops))
		return c.end()
	case "SKIP":
		f.Verb, f.Time, f.Marks = VerbSkip, c.time("the time"), append(f.Marks, c.mark())
		return c.end()
	case "FLOOR":
		f.Verb, f.Time, f.Marks = VerbFloor, c.time("the time"), append(f.Marks, c.mark())
		return c.end()
	case "HISTORY":
		f.Verb, f.Marks = VerbHistory, c.marks(f.Marks)
		return c.end()
	case "OLD":
		f.Verb, f.Time = VerbOld, c.time("the time")
		return c.end()
	case "MORE":
		f.Verb, f.Flag = VerbMore, c.number("the flag", 0, 1) == 1
		return c.end()
	case "DONE":
		f.Verb, f.Flag = VerbDone, c.number("the flag", 0, 1) == 1
		return c.end()
	case "LANE":
		f.Verb = VerbLane
		f.Flag = c.number("the lane", 0, 1) == 1
		return c.end()
	case "SYNCED":
		f.Verb = VerbSynced
		f.Round.Synced = Synced(c.number("the end", 0, uint64(SyncedComplete)))
		return c.end()
	case "GAP":
		f.Verb, f.Time, f.Marks = VerbGap, c.time("the time"), append(f.Marks, c.mark())
		return c.end()
	}
	c.text = string(line)
	switch string(verb) {
	case "PING":
		f.Verb, f.Control = VerbPing, &Ping{Nonce: c.number("the nonce", 0, 1<<64-1), Slots: c.slots()}
	case "PONG":
		f.Verb, f.Control = VerbPong, &Pong{Nonce: c.number("the nonce", 0, 1<<64-1)}
	case "ROOT":
		f.Verb, f.Control = VerbRoot, &Root{ID: c.id("the root"), Seq: c.number("the beacon", 0, MaxSeq), Hops: int(c.number("the hops", 0, MaxHops))}
	case "ORIGIN":
		f.Verb, f.Control = VerbOrigin, &Named{Number: c.originNumber(), Origin: c.origin(), Name: c.name()}
	case "SHUFFLE":
		f.Verb, f.Control = VerbShuffle, &Shuffle{Candidates: c.candidates()}
	case "SHUFFLEREPLY":
		f.Verb, f.Control = VerbShuffleReply, &ShuffleReply{Candidates: c.candidates()}
	case "HELLO":
		return decodeHello(&c, f)
	case "WELCOME":
		f.Verb = VerbWelcome
	case "REFER":
		f.Verb, f.Control = VerbRefer, &Refer{Reason: c.reason(), Candidates: c.candidates()}
	case "CLOSE":
		f.Verb, f.Control = VerbClose, &Close{Reason: c.reason()}
	default:
		return &Error{ReasonVerb, "got " + excerpt(verb)}
	}
	return c.end()
}

// decodeHello stops at another version: what follows it there is that version's affair.
func decodeHello(c *cursor, f *Frame) *Error {
	h := &Hello{Version: c.version()}
	f.Verb, f.Control = VerbHello, h
	if c.err != nil {
		return c.err
	}
	h.ID, h.Name, h.Port = c.id("the id"), c.name(), c.port()
	h.Slots = c.slots()
	h.Root, h.RootSeq = c.root()
	h.Uptime = c.time("the uptime")
	h.Purpose = c.purpose()
	c.context("the context", &h.Context)
	return c.end()
}

// version takes the version, and makes another than ours an error that names both.
func (c *cursor) version() int {
	v := int(c.number("the version", 0, 65535))
	if c.err == nil && v != Version {
		c.err = &Error{ReasonVersion, "version " + strconv.Itoa(v) + ", ours is " + strconv.Itoa(Version)}
	}
	return v
}
