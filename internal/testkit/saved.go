package testkit

import (
	"encoding/binary"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf16"
)

// SavedForms returns text as common editors and shells save it. The keys name the forms.
func SavedForms(text string) map[string]string {
	windows := strings.ReplaceAll(text, "\n", "\r\n")
	return map[string]string{
		"UTF-8":                        text,
		"UTF-8 with CRLF":              windows,
		"UTF-8 with a byte order mark": "\ufeff" + windows,
		"little-endian UTF-16":         UTF16(binary.LittleEndian, windows),
		"big-endian UTF-16":            UTF16(binary.BigEndian, text),
	}
}

// UTF16 returns text in UTF-16, with a byte order mark.
func UTF16(order binary.AppendByteOrder, text string) string {
	var data []byte
	for _, unit := range utf16.Encode([]rune("\ufeff" + text)) {
		data = order.AppendUint16(data, unit)
	}
	return string(data)
}

// SavedFiles writes each of the [SavedForms] of text to a temporary file, and returns the paths by form.
func SavedFiles(t *testing.T, text string) map[string]string {
	t.Helper()
	paths := map[string]string{}
	for form, data := range SavedForms(text) {
		paths[form] = filepath.Join(t.TempDir(), "saved")
		if err := os.WriteFile(paths[form], []byte(data), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return paths
}

// FileText returns the content of a file that must exist.
func FileText(t *testing.T, path string) string {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}
