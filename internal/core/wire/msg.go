package wire

import (
	"encoding/hex"
	"time"
)

// AppendMsg appends a MSG frame. It panics if the body is over MaxBody, if the sequence number is not
// from 1 to MaxSeq, or if the message has travelled no link.
func AppendMsg(b []byte, m *Msg) []byte {
	if len(m.Body) > MaxBody {
		panic("wire: a body over MaxBody")
	}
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
		b = hex.AppendEncode(b, m.Span[:])
	}
	b = append(b, ' ')
	b = appendOriginNumber(b, m.Number)
	b = append(b, ' ')
	if m.Tail != nil {
		return append(b, m.Tail...)
	}
	b = appendSeq(b, m.Seq, 1)
	b = append(b, ' ')
	b = m.Context.AppendTo(b)
	b = append(b, ' ')
	b = appendNumber(b, uint64(len(m.Body)))
	b = append(b, '\n')
	b = append(b, m.Body...)
	return append(b, '\n')
}

// quickMsg decodes a whole MSG frame that nobody traces, which most are. It returns zero for any other, of which
// decodeMsg says what it is.
func (f *Frame) quickMsg(buf []byte) int {
	at, i := digits(buf, len("MSG "), ' ')
	hops, i := digits(buf, i, ' ')
	if i+2 > len(buf) || buf[i] != '-' || buf[i+1] != ' ' {
		return 0
	}
	number, tail := digits(buf, i+2, ' ')
	seq, i := digits(buf, tail, ' ')
	if i+2 > len(buf) || buf[i] != '-' || buf[i+1] != ' ' {
		return 0
	}
	size, body := digits(buf, i+2, '\n')
	if size > MaxBody || body+int(size) >= len(buf) || buf[body+int(size)] != '\n' ||
		at > uint64(MaxTime/time.Millisecond) || hops-1 >= MaxHops || number > MaxNumber || seq == 0 {
		return 0
	}
	m := &f.Msg // written in place, since it is large
	m.Time, m.Hops, m.Span, m.Number = time.Duration(at)*time.Millisecond, int(hops), SpanID{}, int(number)
	m.Seq, m.Context = seq, Context{}
	return f.cut(buf, tail, body, int(size))
}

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
	for start := i; i < len(b); i++ {
		if d := uint64(b[i] - '0'); d <= 9 {
			n = n*10 + d
			continue
		}
		if b[i] != stop || i == start || i > start+18 || b[start] == '0' && i > start+1 {
			break
		}
		return n, i + 1
	}
	return 0, 1 << 30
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
