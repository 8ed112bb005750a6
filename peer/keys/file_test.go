package keys

import (
	"encoding/binary"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"hearsay/internal/testkit"
)

func TestKeyFiles(t *testing.T) {
	key := Generate()
	flipped := []byte(key)
	if flipped[30]++; flipped[30] > 'z' || flipped[30] == '8' {
		flipped[30] = 'a'
	}
	others := Generate() + "\n" + Generate() + "\n"
	for _, test := range []struct {
		name, text string
		keys       int
		err        string
	}{
		{"one key", key + "\n", 1, ""},
		{"without a last newline", key, 1, ""},
		{"comments, spaces and Windows", "# ours\r\n\r\n  " + key + " \r\n#" + key + "\n", 1, ""},
		{"with a byte order mark", "\ufeff" + key + "\n", 1, ""},
		{"UTF-16, as PowerShell writes it", testkit.UTF16(binary.LittleEndian, key+"\r\n"+others), 3, ""},
		{"UTF-16 with the other byte first", testkit.UTF16(binary.BigEndian, key+"\r\n"+others), 3, ""},
		{"UTF-16, mistyped", testkit.UTF16(binary.LittleEndian, string(flipped)), 0, "line 1: the key is mistyped: its checksum is wrong; copy the line again"},
		{"UTF-16, to which Linux has appended", testkit.UTF16(binary.LittleEndian, key+"\r\n") + others, 3, ""},
		{"UTF-8, to which PowerShell has appended", key + "\n" + testkit.UTF16(binary.LittleEndian, others)[2:], 3, ""},
		{"two files joined", "\ufeff" + key + "\r\n\ufeff" + others, 3, ""},
		{"UTF-16, to which Linux has appended a comment", testkit.UTF16(binary.LittleEndian, key+"\r\n") + "\n# new keys\n" + others, 3, ""},
		{"UTF-16, to which Linux has appended a newline", testkit.UTF16(binary.LittleEndian, key+"\r\n") + "\n", 1, ""},
		{"UTF-16, joined with UTF-8 that has a mark", testkit.UTF16(binary.LittleEndian, key+"\r\n") + "\ufeff" + others, 3, ""},
		{"three keys", key + "\n" + others, 3, ""},
		{"one key four times", strings.Repeat(key+"\n", 4), 1, ""},
		{"four keys", key + "\n" + others + key + "\n" + Generate(), 0, "line 5: there are more than 3 keys; remove the oldest"},
		{"empty", "", 0, "there is no key in it; copy the file from another peer, or make the first key with `hearsay keygen`"},
		{"a comment after a key", key + "  # since May\n", 1, ""},
		{"comments alone", "# a\n", 0, "there is no key in it; copy the file from another peer, or make the first key with `hearsay keygen`"},
		{"cut short", key + "\n" + key[:60], 0, "line 2: a key has 70 characters, and this one has 60; copy the line again"},
		{"two on a line", key + " " + key, 0, "line 1: there are several keys on it; each needs a line of its own"},
		{"appended to a file without a last newline", "#\n" + key + key, 0, "line 2: there are several keys on it; each needs a line of its own"},
		{"mistyped", string(flipped), 0, "line 1: the key is mistyped: its checksum is wrong; copy the line again"},
		{"not base32", key[:69] + "1", 0, "line 1: the key is mistyped: its checksum is wrong; copy the line again"},
		{"with carriage returns in it", key[:62] + strings.Repeat("\r", 7) + "a", 0, "line 1: the key is mistyped: its checksum is wrong; copy the line again"},
		{"another version", strings.Replace(key, "1", "2", 1), 0, "line 1: a key begins with hearsay-key-1: and this text does not; `hearsay keygen` makes a key"},
		{"a pass phrase", "open sesame", 0, "line 1: a key begins with hearsay-key-1: and this text does not; `hearsay keygen` makes a key"},
	} {
		keys, err := ParseFile([]byte(test.text))
		if len(keys) != test.keys || (err == nil) != (test.err == "") || err != nil && err.Error() != test.err {
			t.Errorf("%s: %d keys, %v; want %d and %q", test.name, len(keys), err, test.keys, test.err)
		}
	}
}

func TestReadFile(t *testing.T) {
	dir := t.TempDir()
	write := func(name, text string, mode os.FileMode) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(text), mode); err != nil {
			t.Fatal(err)
		}
		return path
	}
	key := Generate()
	for _, test := range []struct{ path, err string }{
		{write("good", key, 0o600), ""},
		{write("read-only", key, 0o400), ""},
		{write("open", key, 0o644), "can be read by other users; `chmod 600 "},
		{write("with space", key, 0o644), "with space'` closes it"},
		{write("group", key, 0o640), "can be read by other users; `chmod 600 "},
		{write("empty", "", 0o600), "there is no key in it"},
		{write("huge", strings.Repeat("#\n", maxFile), 0o600), "is longer than"},
		{dir, "is not a regular file"},
		{filepath.Join(dir, "missing"), "does not exist; copy it from another peer, or make the first with `hearsay keygen > "},
	} {
		_, err := ReadFile(test.path)
		switch {
		case test.err == "" && err != nil, test.err != "" && err == nil:
			t.Errorf("%s: %v, want %q", test.path, err, test.err)
		case err != nil && (!strings.Contains(err.Error(), test.err) || !strings.Contains(err.Error(), test.path)):
			t.Errorf("%v: want it to name %s and to say %q", err, test.path, test.err)
		}
	}
	if _, err := ReadFile(key); err == nil || strings.Contains(err.Error(), key[len(prefix):]) {
		t.Errorf("a key in place of the file's name: %v", err)
	}
	if !isSecret("/run/secrets/hearsay-key") || isSecret("/run/secrets/../other") || isSecret("run/secrets/x") {
		t.Error("a secret of a container is one beneath /run/secrets")
	}
}

func TestReload(t *testing.T) {
	path := filepath.Join(t.TempDir(), "key")
	write := func(lines ...string) {
		t.Helper()
		if err := os.WriteFile(path, []byte(strings.Join(lines, "\n")), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	one, two := Generate(), Generate()
	write(one)
	r, err := Open(path)
	if err != nil {
		t.Fatal(err)
	}
	id := r.ID()
	for _, test := range []struct {
		lines         []string
		changed, fail bool
		keys          int
	}{
		{[]string{one}, false, false, 1},
		{[]string{"# a comment", one}, false, false, 1},
		{[]string{one, two}, true, false, 2},
		{[]string{}, false, true, 2}, // half written, most likely
		{[]string{two}, true, false, 1},
	} {
		write(test.lines...)
		changed, err := r.Reload()
		if changed != test.changed || (err != nil) != test.fail || len(r.held.Load().keys) != test.keys {
			t.Errorf("after %d lines: changed %v, %v, %d keys", len(test.lines), changed, err, len(r.held.Load().keys))
		}
	}
	if r.ID() != id {
		t.Error("the ID changed with the keys")
	}
}

func FuzzParseFile(f *testing.F) {
	f.Add([]byte("hearsay-key-1:" + strings.Repeat("a", 56)))
	f.Add([]byte("# old\n" + Generate() + "\n" + Generate()))
	f.Add([]byte(testkit.UTF16(binary.LittleEndian, "# new\r\n"+Generate()+"\r\n")))
	f.Fuzz(func(t *testing.T, data []byte) {
		keys, err := ParseFile(data)
		if (err == nil) != (len(keys) > 0) || len(keys) > MaxKeys {
			t.Errorf("%d keys, %v", len(keys), err)
		}
	})
}
