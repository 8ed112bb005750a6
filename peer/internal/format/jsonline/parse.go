package jsonline

import (
	"bytes"
	"encoding/json"
	"reflect"
	"strconv"
	"unicode/utf8"
)

// maxDigits is the length up to which every number fits into an int of 32 bits.
const maxDigits = 9

// Parse sets *v to what json.Unmarshal reads from line. It only accepts the layout that
// [Codec.Append] writes: known keys, in their order, and without spaces. If it returns false, *v
// is undefined, and the caller must use json.Unmarshal.
func (c *Codec[T]) Parse(line []byte, v *T) bool {
	object := reflect.ValueOf(v).Elem()
	object.SetZero()
	separator := byte('{')
	for i, f := range c.fields {
		if len(line) == 0 || line[0] != separator {
			break
		}
		rest, found := bytes.CutPrefix(line[1:], []byte(f.key))
		if !found {
			continue
		}
		size := parseScalar(rest, f.kind, object.Field(i))
		if size == 0 {
			size = decode(rest, object.Field(i))
		}
		if size == 0 {
			return false
		}
		line = rest[size:]
		separator = ','
	}
	return separator == ',' && string(line) == "}\n"
}

// parseScalar reads value from the start of text, and returns its size. It returns 0 if that needs
// a decoder.
func parseScalar(text []byte, kind reflect.Kind, value reflect.Value) (size int) {
	switch kind {
	case reflect.String:
		content, size := parseString(text)
		value.SetString(content)
		return size
	case reflect.Bool:
		if !bytes.HasPrefix(text, []byte("true")) {
			return 0
		}
		value.SetBool(true)
		return len("true")
	case reflect.Int, reflect.Int64:
		number, digits := parseDigits(text)
		value.SetInt(int64(number))
		return digits
	case reflect.Uint64:
		number, digits := parseDigits(text)
		value.SetUint(number)
		return digits
	default:
		return 0
	}
}

// parseString reads the string at the start of text. size is 0 if that needs a decoder.
func parseString(text []byte) (content string, size int) {
	if len(text) == 0 || text[0] != '"' {
		return "", 0
	}
	end := 1 + plainPrefix(text[1:])
	if end < len(text) && text[end] == '"' {
		return string(text[1:end]), end + 1
	}
	// Payloads are often JSON themselves, so escapes are too common to leave them to a decoder.
	unescaped := append(make([]byte, 0, len(text)), text[1:end]...)
	for end < len(text) && text[end] != '"' {
		switch c := text[end]; {
		case c < ' ':
			return "", 0
		case c == '\\':
			r, length := parseEscape(text[end:])
			if length == 0 {
				return "", 0
			}
			unescaped = utf8.AppendRune(unescaped, r)
			end += length
		default:
			unescaped = append(unescaped, c)
			end++
		}
	}
	if end == len(text) || !utf8.Valid(unescaped) {
		return "", 0
	}
	return string(unescaped), end + 1
}

// shortEscapes maps the letter after a backslash to its meaning.
var shortEscapes = [256]byte{'"': '"', '\\': '\\', 'b': '\b', 'f': '\f', 'n': '\n', 'r': '\r', 't': '\t'}

// parseEscape reads the escape at the start of text. size is 0 unless encoding/json writes such
// escapes.
func parseEscape(text []byte) (r rune, size int) {
	const short, long = len(`\n`), len(`\u0000`)
	if len(text) >= short && shortEscapes[text[1]] != 0 {
		return rune(shortEscapes[text[1]]), short
	}
	if len(text) < long || text[1] != 'u' {
		return 0, 0
	}
	code, err := strconv.ParseUint(string(text[short:long]), 16, 16)
	if err != nil || !utf8.ValidRune(rune(code)) {
		return 0, 0
	}
	return rune(code), long
}

// parseDigits reads the digits at the start of text. It returns zeros if there are too many.
func parseDigits(text []byte) (number uint64, digits int) {
	for _, c := range text {
		if c < '0' || c > '9' {
			break
		}
		number = 10*number + uint64(c-'0')
		digits++
	}
	leadingZero := digits > 1 && text[0] == '0' // JSON does not allow it.
	if digits > maxDigits || leadingZero {
		return 0, 0
	}
	return number, digits
}

// decode reads value from the start of text, and returns its size, or 0 after an error.
func decode(text []byte, value reflect.Value) (size int) {
	if unmarshaler, ok := reflect.TypeAssert[json.Unmarshaler](value.Addr()); ok {
		if size = objectSize(text); size > 0 && unmarshaler.UnmarshalJSON(text[:size]) == nil {
			return size
		}
	}
	decoder := json.NewDecoder(bytes.NewReader(text))
	if decoder.Decode(value.Addr().Interface()) != nil {
		return 0
	}
	return int(decoder.InputOffset())
}
