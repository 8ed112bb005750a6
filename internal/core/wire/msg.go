package wire

import (
	"bytes"
	"encoding/binary"
	"time"
)

// msgPrefix holds the fields of a MSG frame that come before the sequence number. The messages of a burst share them.
type msgPrefix struct {
	time   time.Duration
	hops   int
	span   SpanID
	number int
}

func (p *msgPrefix) isOf(m *Msg) bool {
	return p.time == m.Time && p.hops == m.Hops && p.span == m.Span && p.number == m.Number
}

// AppendMsg appends a MSG frame. It panics if the body is over MaxBody, if the sequence number is not
// from 1 to MaxSeq, or if the message has travelled no link.
func AppendMsg(b []byte, m *Msg) []byte { return appendTail(appendPrefix(b, m), m) }

// MsgEncoder encodes a stream of messages. It reuses the start of the previous frame if the next
// one starts alike. The zero value is ready to use.
type MsgEncoder struct {
	prefix  msgPrefix
	encoded []byte // the encoding of prefix; nil before the first message
}

// Append appends the same bytes as AppendMsg.
func (e *MsgEncoder) Append(b []byte, m *Msg) []byte {
	if !e.prefix.isOf(m) || e.encoded == nil {
		e.encoded = appendPrefix(e.encoded[:0], m)
		e.prefix = msgPrefix{m.Time, m.Hops, m.Span, m.Number}
	}
	return appendTail(append(b, e.encoded...), m)
}

// appendPrefix appends a MSG frame up to its sequence number.
func appendPrefix(b []byte, m *Msg) []byte {
	if m.Hops < 1 {
		panic("wire: a message has travelled one link at least when it arrives")
	}
	b = append(b, "MSG "...)
	b = appendTime(b, m.Time)
	b = append(b, ' ')
	b = appendNumber(b, uint64(min(m.Hops, MaxHops)))
	b = append(b, ' ')
	if m.Span == (SpanID{}) {
		b = append(b, '-')
	} else {
		b = appendHex64(b, binary.BigEndian.Uint64(m.Span[:]))
	}
	b = append(b, ' ')
	b = appendOriginNumber(b, m.Number)
	return append(b, ' ')
}

// appendTail appends a MSG frame from its sequence number on.
func appendTail(b []byte, m *Msg) []byte {
	if len(m.Body) > MaxBody {
		panic("wire: a body over MaxBody")
	}
	if m.Tail != nil {
		return append(b, m.Tail...)
	}
	b = appendSeq(b, m.Seq, 1)
	if m.Context.Valid() {
		b = append(m.Context.AppendTo(append(b, ' ')), ' ')
	} else {
		b = append(b, " - "...)
	}
	b = appendNumber(b, uint64(len(m.Body)))
	b = append(b, '\n')
	b = append(b, m.Body...)
	return append(b, '\n')
}

// Decoder decodes consecutive frames of one buffer, which must not change meanwhile. It does not
// parse the start of a MSG frame again if the previous one started alike. The zero value is ready
// to use.
type Decoder struct {
	prefix  msgPrefix
	encoded []byte // the part of the buffer that prefix was decoded from; nil if there is none
}

// quickMsg decodes a whole MSG frame that nobody traces, which most are. It returns zero for any
// other frame, and leaves that to the general decoder.
func (d *Decoder) quickMsg(buf []byte, f *Frame) int {
	if (d.encoded == nil || !bytes.HasPrefix(buf, d.encoded)) && !d.readPrefix(buf) {
		return 0
	}
	tail := len(d.encoded)
	seq, i := digits(buf, tail, ' ')
	if seq == 0 || !isAbsent(buf, i) {
		return 0
	}
	size, body := digits(buf, i+len("- "), '\n')
	if size > MaxBody || body+int(size) >= len(buf) || buf[body+int(size)] != '\n' {
		return 0
	}
	m := &f.Msg // written in place, since it is large
	m.Time = d.prefix.time
	m.Hops = d.prefix.hops
	m.Span = SpanID{}
	m.Number = d.prefix.number
	m.Seq = seq
	m.Context = Context{}
	return f.cut(buf, tail, body, int(size))
}

// readPrefix decodes the start of a MSG frame that has no span, and reports whether buf has one.
func (d *Decoder) readPrefix(buf []byte) bool {
	if !isMsg(buf) {
		return false
	}
	at, i := digits(buf, len("MSG "), ' ')
	hops, i := digits(buf, i, ' ')
	if !isAbsent(buf, i) {
		return false
	}
	number, tail := digits(buf, i+len("- "), ' ')
	if tail > len(buf) || at > uint64(MaxTime/time.Millisecond) || hops-1 >= MaxHops || number > MaxNumber {
		return false
	}
	d.prefix = msgPrefix{time: time.Duration(at) * time.Millisecond, hops: int(hops), number: int(number)}
	d.encoded = buf[:tail]
	return true
}

func isMsg(buf []byte) bool { return len(buf) > 4 && string(buf[:4]) == "MSG " }

// isAbsent reports whether the word at b[i] is a hyphen, and another word follows.
func isAbsent(b []byte, i int) bool { return i+2 <= len(b) && string(b[i:i+2]) == "- " }

// cut takes the body and the tail of a message.
func (f *Frame) cut(buf []byte, tail, body, size int) int {
	end := body + size
	// Appending to them must not write over the next frame.
	f.Msg.Body = buf[body:end:end]
	f.Msg.Tail = buf[tail : end+1 : end+1]
	f.Verb = VerbMsg
	return end + 1
}

// digits reads a number of up to 18 digits that begins at b[i] and ends before stop, and returns where the next word
// begins: far beyond b if there is no such number.
func digits(b []byte, i int, stop byte) (n uint64, next int) {
	start := i
	for ; uint(i) < uint(len(b)) && b[i]-'0' <= 9; i++ {
		n = n*10 + uint64(b[i]-'0')
	}
	if i >= len(b) || b[i] != stop || i == start || i > start+18 || b[start] == '0' && i > start+1 {
		return 0, 1 << 30
	}
	return n, i + 1
}

// decodeMsg decodes a MSG frame whose header line is buf[:head], without its newline. It allocates nothing.
func (f *Frame) decodeMsg(buf []byte, head int) (int, *Error) {
	c := cursor{line: buf[:head], at: len("MSG ")}
	m := &f.Msg
	m.Time = c.time("the time")
	m.Hops = int(c.number("the hops", 1, MaxHops))
	m.Span = SpanID{}
	if !c.absent() {
		w := c.word()
		span, ok := parseSpan(w)
		if !ok {
			c.fail("the span", "is 16 lower-case hex digits or a hyphen", w)
		}
		m.Span = span
	}
	m.Number = c.originNumber()
	tail := c.at
	m.Seq = c.number("the sequence number", 1, MaxSeq)
	c.context("the publisher's context", &m.Context)
	length := c.at
	size := c.number("the length", 0, 1<<63)
	if err := c.end(); err != nil {
		return 0, err
	}
	if size > MaxBody {
		return 0, &Error{ReasonBody, "a body of " + string(buf[length:head]) + " bytes"}
	}
	end := head + 1 + int(size)
	if len(buf) <= end {
		return 0, nil
	}
	if buf[end] != '\n' {
		return 0, &Error{ReasonFrame, "a body of " + string(buf[length:head]) + " bytes ends with a newline, got " + excerpt(buf[end:end+1])}
	}
	return f.cut(buf, tail, head+1, int(size)), nil
}

// MsgContext is the publisher's context of a MSG frame that AppendMsg wrote.
func MsgContext(frame []byte) Context {
	var f Frame
	if n, err := Decode(frame, &f); n == 0 || err != nil {
		panic("wire: not a frame of ours")
	}
	return f.Msg.Context
}
