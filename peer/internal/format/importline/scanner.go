package importline

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

var errNotUTF8 = errors.New("it is not UTF-8; save the file as UTF-8, or put a binary payload into base64")

// scanner reads the JSON of one line (RFC 8259). After an error it reads nothing more, so callers check once, at the end.
type scanner struct {
	data   []byte
	at     int  // the index of the next byte
	opened bool // the last token began an object or a list
	err    error
}

func (s *scanner) fail(err error) {
	if s.err == nil {
		s.err = err
	}
	s.at = len(s.data)
}

func (s *scanner) expected(what string) {
	s.fail(fmt.Errorf("it is not one JSON object: %s is expected at byte %d", what, s.at+1))
}

// skipSpace returns the next byte that is not white space, or 0 at the end.
func (s *scanner) skipSpace() byte {
	for ; s.at < len(s.data); s.at++ {
		if c := s.data[s.at]; c > ' ' || c != ' ' && c != '\t' && c != '\r' && c != '\n' {
			return c
		}
	}
	return 0
}

// take consumes c if it is the next byte after white space, and reports whether it was.
func (s *scanner) take(c byte) bool {
	if s.skipSpace() != c {
		return false
	}
	s.at++
	return true
}

// word consumes the given literal if it comes next, and reports whether it did.
func (s *scanner) word(word string) bool {
	if s.skipSpace() != word[0] || !bytes.HasPrefix(s.data[s.at:], []byte(word)) {
		return false
	}
	s.at += len(word)
	return true
}

// open begins an object or a list.
func (s *scanner) open(bracket byte) {
	if !s.take(bracket) {
		s.expected(string(bracket))
	}
	s.opened = true
}

// more reports whether another member follows, or else reads the closing bracket.
func (s *scanner) more(bracket byte) bool {
	first := s.opened
	s.opened = false
	if s.take(bracket) {
		return false
	}
	if !first && !s.take(',') {
		s.expected("a comma or " + string(bracket))
	}
	return s.err == nil
}

// key reads the name of a member, and its colon.
func (s *scanner) key() []byte {
	if !s.take('"') {
		s.expected("a name in double quotes")
	}
	name := s.restOfString()
	if !s.take(':') {
		s.expected("a colon")
	}
	return name
}

func (s *scanner) boolean(name []byte) bool {
	if s.word("true") {
		return true
	}
	if !s.word("false") {
		s.fail(fmt.Errorf("%s must be true or false, without quotes", name))
	}
	return false
}

func (s *scanner) text(what string) []byte {
	if !s.take('"') {
		s.fail(fmt.Errorf("%s must be a string in double quotes", what))
	}
	return s.restOfString()
}

// literal is true for the bytes that need neither unescaping nor UTF-8 validation in a string.
var literal = func() (table [256]bool) {
	for c := ' '; c < utf8.RuneSelf; c++ {
		table[c] = c != '"' && c != '\\'
	}
	return table
}()

// restOfString reads a string after its opening quote. It copies the string only if it contains escapes.
func (s *scanner) restOfString() []byte {
	var unescaped []byte
	for from := s.at; ; {
		s.at += literalBytes(s.data[s.at:])
		switch {
		case s.at == len(s.data):
			s.expected("a closing quote")
			return nil
		case s.data[s.at] == '"':
			last := s.data[from:s.at:s.at]
			s.at++
			if unescaped == nil {
				return last
			}
			return append(unescaped, last...)
		case s.data[s.at] == '\\':
			unescaped = append(unescaped, s.data[from:s.at]...)
			unescaped = utf8.AppendRune(unescaped, s.escape())
			from = s.at
		default:
			s.skipRune()
		}
	}
}

// literalBytes returns how many bytes at the start of data need neither unescaping nor UTF-8
// validation.
func literalBytes(data []byte) int {
	for i, c := range data {
		if !literal[c] {
			return i
		}
	}
	return len(data)
}

func (s *scanner) skipRune() {
	r, size := utf8.DecodeRune(s.data[s.at:])
	switch {
	case r < ' ':
		s.expected(`an escape such as \t, in place of a control character,`)
	case size == 1:
		s.fail(errNotUTF8)
	default:
		s.at += size
	}
}

// escape reads an escape sequence, and returns the character that it stands for.
func (s *scanner) escape() rune {
	if s.at+1 < len(s.data) {
		if i := strings.IndexByte(`"\/bfnrt`, s.data[s.at+1]); i >= 0 {
			s.at += 2
			return rune("\"\\/\b\f\n\r\t"[i])
		}
	}
	r := s.codeUnit()
	if !utf16.IsSurrogate(r) {
		return r
	}
	if r = utf16.DecodeRune(r, s.codeUnit()); r == utf8.RuneError {
		s.fail(errNotUTF8)
	}
	return r
}

// codeUnit reads \uXXXX.
func (s *scanner) codeUnit() rune {
	if digits, ok := bytes.CutPrefix(s.data[s.at:], []byte(`\u`)); ok && len(digits) >= 4 {
		if unit, err := strconv.ParseUint(string(digits[:4]), 16, 16); err == nil {
			s.at += len(`\uXXXX`)
			return rune(unit)
		}
	}
	s.expected(`a whole escape, such as \\ or \u00e9,`)
	return 0
}

// skipValue validates and skips a value. It has fast paths for the values that peers print, and uses encoding/json for the
// rest.
func (s *scanner) skipValue() {
	if s.take('"') {
		s.restOfString()
		return
	}
	if s.word("true") || s.skipCount() {
		return
	}
	dec := json.NewDecoder(bytes.NewReader(s.data[s.at:]))
	if dec.Decode(new(json.RawMessage)) != nil {
		s.expected("a value")
		return
	}
	s.at += int(dec.InputOffset())
}

// skipCount skips a non-negative integer that is followed by a comma, and reports whether there was one.
func (s *scanner) skipCount() bool {
	end := s.at
	for end < len(s.data) && '0' <= s.data[end] && s.data[end] <= '9' {
		end++
	}
	if end == s.at || end == len(s.data) || s.data[end] != ',' {
		return false
	}
	if leadingZero := s.data[s.at] == '0' && end > s.at+1; leadingZero {
		return false
	}
	s.at = end
	return true
}
