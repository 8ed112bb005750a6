package console

// key is what one keystroke asks for.
type key int

const (
	keyNone key = iota // The byte has no effect, or is part of an unfinished sequence.
	keyText            // The byte belongs into the line.
	keyEnter
	keyEndInput
	keySuspend
	keyLeft
	keyRight
	keyHome
	keyEnd
	keyBackspace
	keyDelete
	keyEraseWord
	keyEraseLine
	keyEraseRest
	keyWordLeft
	keyWordRight
	keyUp
	keyDown
	keyClear
)

const (
	escapeByte = 0x1b
	// control turns a capital letter into the byte that Ctrl and that letter send.
	control = 0x1f
	// maxSequence limits the bytes of one key's sequence. The rest of a longer sequence counts as text.
	maxSequence = 16
)

// controlKeys are the keys that send one byte. Other control characters are ignored.
var controlKeys = map[byte]key{
	'\t':          keyText,
	'\r':          keyEnter,
	'\n':          keyEnter,
	0x7f:          keyBackspace,
	'H' & control: keyBackspace,
	'A' & control: keyHome,
	'E' & control: keyEnd,
	'B' & control: keyLeft,
	'F' & control: keyRight,
	'P' & control: keyUp,
	'N' & control: keyDown,
	'L' & control: keyClear,
	'K' & control: keyEraseRest,
	'W' & control: keyEraseWord,
	'U' & control: keyEraseLine,
	'D' & control: keyEndInput,
	'Z' & control: keySuspend,
}

// sequenceKeys are the keys that send an escape character, and then these bytes. Other sequences are ignored.
var sequenceKeys = map[string]key{
	"[D": keyLeft, "OD": keyLeft,
	"[C": keyRight, "OC": keyRight,
	"[H": keyHome, "OH": keyHome, "[1~": keyHome, "[7~": keyHome,
	"[F": keyEnd, "OF": keyEnd, "[4~": keyEnd, "[8~": keyEnd,
	"[3~": keyDelete,
	"[A":  keyUp, "OA": keyUp,
	"[B": keyDown, "OB": keyDown,
	"b": keyWordLeft, "[1;3D": keyWordLeft, "[1;5D": keyWordLeft,
	"f": keyWordRight, "[1;3C": keyWordRight, "[1;5C": keyWordRight,
}

// decoder turns a terminal's bytes into keys. A sequence may be split over several reads. The zero value is ready.
type decoder struct {
	escaped  bool   // An escape character has begun a sequence.
	sequence []byte // These bytes have followed it.
	previous byte
	paused   bool // The previous byte was the last of a read.
}

// pause notes that no further input is waiting. Alt and a letter send an escape character and that
// letter together, so only a pause distinguishes them from the Escape key and then the letter.
func (d *decoder) pause() { d.paused = true }

func (d *decoder) decode(b byte) key {
	afterReturn := d.previous == '\r'
	d.previous = b
	inSequence := d.escaped && d.continues(b)
	d.paused = false
	if inSequence {
		d.sequence = append(d.sequence, b)
		isFinal := len(d.sequence) > 1 && b >= '@'
		withAlt := !beginsLongSequence(d.sequence[0])
		if !isFinal && !withAlt {
			return keyNone
		}
		d.escaped = false
		return sequenceKeys[string(d.sequence)]
	}
	d.escaped = b == escapeByte
	d.sequence = d.sequence[:0]
	if d.escaped || b == '\n' && afterReturn {
		return keyNone
	}
	if k, found := controlKeys[b]; found || b < ' ' {
		return k
	}
	return keyText
}

// continues reports whether b belongs to the current sequence. So the Escape key alone does not swallow the next key.
func (d *decoder) continues(b byte) bool {
	if len(d.sequence) == 0 && d.paused {
		return beginsLongSequence(b)
	}
	return ' ' <= b && b <= '~' && len(d.sequence) < maxSequence
}

func beginsLongSequence(b byte) bool { return b == '[' || b == 'O' }
