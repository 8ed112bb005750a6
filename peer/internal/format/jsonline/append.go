package jsonline

import (
	"bytes"
	"encoding/json"
	"io"
	"reflect"
	"strconv"
)

// Append appends the line that an encoder from newEncoder writes for v. That encoder must neither
// indent nor escape HTML, and must be able to encode every field.
func (c *Codec[T]) Append(b []byte, v *T, newEncoder func(io.Writer) *json.Encoder) []byte {
	b = append(b, '{')
	start := len(b)
	object := reflect.ValueOf(v).Elem()
	for i, f := range c.fields {
		value := object.Field(i)
		if f.optional && value.IsZero() {
			continue
		}
		if len(b) > start {
			b = append(b, ',')
		}
		b = append(b, f.key...)
		if longer, ok := appendPlain(b, f.kind, value); ok {
			b = longer
			continue
		}
		line := bytes.NewBuffer(b)
		_ = newEncoder(line).Encode(value.Addr().Interface()) // Writing to a buffer cannot fail.
		b = bytes.TrimSuffix(line.Bytes(), []byte("\n"))
	}
	return append(b, "}\n"...)
}

// appendPlain appends value, and reports whether the result is valid without an encoder.
func appendPlain(b []byte, kind reflect.Kind, value reflect.Value) ([]byte, bool) {
	switch kind {
	case reflect.String:
		b = append(b, '"')
		start := len(b)
		b = append(b, value.String()...)
		plain := start+plainPrefix(b[start:]) == len(b)
		return append(b, '"'), plain
	case reflect.Bool:
		return strconv.AppendBool(b, value.Bool()), true
	case reflect.Int, reflect.Int64:
		return strconv.AppendInt(b, value.Int(), 10), true
	case reflect.Uint64:
		return strconv.AppendUint(b, value.Uint(), 10), true
	default:
		return b, false
	}
}
