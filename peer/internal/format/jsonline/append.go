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
		b = appendOther(b, value, newEncoder)
	}
	return append(b, "}\n"...)
}

// AppendString appends s as an encoder from newEncoder writes it.
func AppendString(b []byte, s string, newEncoder func(io.Writer) *json.Encoder) []byte {
	if longer, ok := appendPlainString(b, s); ok {
		return longer
	}
	return appendEncoded(b, reflect.ValueOf(new(s)), newEncoder)
}

// appendOther appends a value that is not plain. An object that encodes itself often needs no encoder either.
func appendOther(b []byte, value reflect.Value, newEncoder func(io.Writer) *json.Encoder) []byte {
	marshaler, ok := reflect.TypeAssert[json.Marshaler](value.Addr())
	if !ok {
		return appendEncoded(b, value.Addr(), newEncoder)
	}
	own, _ := marshaler.MarshalJSON() // Append requires that every field can be encoded.
	if objectSize(own) == len(own) {
		return append(b, own...)
	}
	return appendEncoded(b, reflect.ValueOf(json.RawMessage(own)), newEncoder)
}

func appendEncoded(b []byte, value reflect.Value, newEncoder func(io.Writer) *json.Encoder) []byte {
	line := bytes.NewBuffer(b)
	_ = newEncoder(line).Encode(value.Interface()) // Writing to a buffer cannot fail.
	return bytes.TrimSuffix(line.Bytes(), []byte("\n"))
}

func appendPlainString(b []byte, s string) ([]byte, bool) {
	b = append(b, '"')
	start := len(b)
	b = append(b, s...)
	plain := start+plainPrefix(b[start:]) == len(b)
	return append(b, '"'), plain
}

// appendPlain appends value, and reports whether the result is valid without an encoder.
func appendPlain(b []byte, kind reflect.Kind, value reflect.Value) ([]byte, bool) {
	switch kind {
	case reflect.String:
		return appendPlainString(b, value.String())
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
