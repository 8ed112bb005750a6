package jsonline

import (
	"bytes"
	"reflect"
	"testing"
	"time"
)

// The tests of package api compare the codec of real messages with encoding/json.

func TestEachByteIsClassifiedAtEachOffset(t *testing.T) {
	const size = 19
	for c := range 256 {
		for offset := range size {
			for _, filler := range []byte(" !#[]~") {
				text := bytes.Repeat([]byte{filler}, size)
				text[offset] = byte(c)
				want := size
				if c < ' ' || c > '~' || c == '"' || c == '\\' {
					want = offset
				}
				if got := plainPrefix(text); got != want {
					t.Fatalf("%q begins with %d plain bytes, want %d", text, got, want)
				}
			}
		}
	}
}

func TestUnsupportedTagsAreRefused(t *testing.T) {
	type unsupported struct {
		Untagged int
		Hidden   int       `json:"-"`
		Quoted   int       `json:"quoted,string"`
		List     []int     `json:"list,omitempty"`
		Time     time.Time `json:"time,omitzero"`
	}
	for f := range reflect.TypeFor[unsupported]().Fields() {
		t.Run(f.Name, func(t *testing.T) {
			defer func() {
				if recover() == nil {
					t.Error("the field was accepted")
				}
			}()
			fieldOf(f)
		})
	}
}
