package textfile

import (
	"encoding/binary"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/iotest"

	"hearsay/internal/testkit"
)

// arrivals returns readers that deliver data at once, and byte by byte.
func arrivals(data string) []io.Reader {
	return []io.Reader{strings.NewReader(data), iotest.OneByteReader(strings.NewReader(data))}
}

func TestEachSavedFormYieldsTheSameText(t *testing.T) {
	// The text is longer than the library's buffers. Its U+FFFD and U+FEFF belong to it.
	want := strings.Repeat("Jürgen 😀 \uFFFD\n\ufeff\n", 1000)
	for form, data := range testkit.SavedForms(want) {
		for _, r := range arrivals(data) {
			text, err := io.ReadAll(NewReader(r))
			if err != nil || strings.ReplaceAll(string(text), "\r", "") != want {
				t.Errorf("%s is read as %.40q (%v)", form, text, err)
			}
		}
	}
}

func TestBytesWithoutAMarkStayAsTheyAre(t *testing.T) {
	for _, data := range []string{"", "\xff", "\xef\xbb", "caf\xe9\r\n", "a\x00\n\x00", "\x89PNG\uFFFD\xff\xfe"} {
		if text, err := Decode([]byte(data)); err != nil || string(text) != data {
			t.Errorf("%q is read as %q (%v)", data, text, err)
		}
	}
}

func TestDamagedUTF16EndsTheTextWithAnError(t *testing.T) {
	const intact = "one\ntwo"
	little := testkit.UTF16(binary.LittleEndian, intact)
	big := testkit.UTF16(binary.BigEndian, intact)
	for damage, data := range map[string]string{
		"half a code unit":            little + "x",
		"half a pair at the end":      little + "\x3d\xd8",
		"the first half of a pair":    little + "\x3d\xd8\n\x00x\x00",
		"the second half of a pair":   big + "\xde\x00\x00\n",
		"two second halves of a pair": big + "\xde\x00\xde\x00\x00\n",
	} {
		for _, r := range arrivals(data) {
			if text, err := io.ReadAll(NewReader(r)); string(text) != intact || !errors.Is(err, errDamaged) {
				t.Errorf("%s is read as %q (%v)", damage, text, err)
			}
		}
	}
}

// unreadable fails the test of an input that must not be waited for.
type unreadable struct{ t *testing.T }

func (u unreadable) Read([]byte) (int, error) {
	u.t.Error("it waits for more input")
	return 0, io.EOF
}

func TestShortFirstLineIsNotHeldBack(t *testing.T) {
	for data, want := range map[string]string{
		"\n": "\n", "a\n": "a\n", "\na": "\n", "\xef\n": "\xef\n", "\xff\n": "\xff\n",
		"\ufeff\n": "\n", "\xff\xfe\n\x00": "\n", "\xfe\xff\x00\n": "\n",
	} {
		for _, r := range arrivals(data) {
			got := make([]byte, len(want))
			_, err := io.ReadFull(NewReader(io.MultiReader(r, unreadable{t})), got)
			if err != nil || string(got) != want {
				t.Errorf("%q is read as %q (%v)", data, got, err)
			}
		}
	}
}

func TestTheErrorOfADamagedFileNamesIt(t *testing.T) {
	path := filepath.Join(t.TempDir(), "acl")
	if err := os.WriteFile(path, []byte("\xff\xfea\x00b"), 0o600); err != nil {
		t.Fatal(err)
	}
	if text, err := Read(path); text != "" || !errors.Is(err, errDamaged) || !strings.Contains(err.Error(), path) {
		t.Errorf("got %q and %v", text, err)
	}
}
