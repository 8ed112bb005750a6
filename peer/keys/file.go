package keys

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"hearsay/internal/paste"
	"hearsay/internal/redact"
)

const (
	// MaxKeys is how many keys a file may have: the present one and the next, and one for a rotation that was begun
	// before the last was finished.
	MaxKeys = 3
	// maxFile bounds what is read of a key file: room for its keys and for comments.
	maxFile = 16 << 10
)

// secretsDirs are where containers mount secrets. Who may read there is decided outside of the container.
var secretsDirs = []string{"/run/secrets", "/var/run/secrets"}

// ReadFile returns the keys of a key file. An error names the file and says what to do.
func ReadFile(path string) ([]Key, error) {
	keys, err := listedKeys(path)
	if err != nil {
		return nil, err
	}
	return keys, nil
}

// listedKeys is like ReadFile. But if only the file's mode is wrong, it returns the keys together
// with that error.
func listedKeys(path string) ([]Key, error) {
	data, mode, err := read(path)
	if err != nil {
		return nil, err
	}
	keys, err := ParseFile(data)
	if mode.Perm()&forbiddenModes(path) != 0 && runtime.GOOS != "windows" {
		return keys, fmt.Errorf("%s can be read by other users; `chmod 600 %s` closes it", path, paste.Word(path, "FILE"))
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return keys, nil
}

func read(path string) ([]byte, fs.FileMode, error) {
	if path == "" { // as from a variable that was not filled in: nobody gets an open mesh unawares
		return nil, 0, errors.New("it names no file; an open mesh has no such flag or variable at all")
	}
	if strings.HasPrefix(path, prefix) {
		return nil, 0, errors.New("it names a file, and got a key: write the key to a file, and name that")
	}
	info, err := os.Stat(path)
	if err != nil && resemblesKey(path) {
		return nil, 0, errors.New("it names no file, and may be a key, so it is not shown: write the key to a file, and name that")
	}
	if errors.Is(err, fs.ErrNotExist) {
		return nil, 0, fmt.Errorf("%s does not exist; copy it from another peer, or make the first with `hearsay keygen > %s`", path, paste.Word(path, "FILE"))
	}
	if err != nil {
		return nil, 0, err
	}
	if !info.Mode().IsRegular() { // a pipe could be read only once, and would block
		return nil, 0, fmt.Errorf("%s is not a regular file", path)
	}
	f, err := os.Open(path)
	if errors.Is(err, fs.ErrPermission) {
		return nil, 0, fmt.Errorf("%s cannot be read by this process's user (%d); it must be the file's owner, or in a container `chmod 444` the file outside", path, os.Getuid())
	}
	if err != nil {
		return nil, 0, err
	}
	defer f.Close()
	data, err := io.ReadAll(io.LimitReader(f, maxFile+1))
	if err == nil && len(data) > maxFile {
		err = fmt.Errorf("%s is longer than %d bytes: it is not a key file", path, maxFile)
	}
	return data, info.Mode(), err
}

// resemblesKey reports whether the name of a missing file may be a key with quotes or a comment, or without its prefix.
func resemblesKey(path string) bool {
	return strings.Contains(path, prefix) || len(path) >= secretLen && !redact.IsPath(path)
}

// forbiddenModes are the permissions that a key file at path must not have.
func forbiddenModes(path string) fs.FileMode {
	switch {
	case isSecret(path):
		return 0
	case beneath(os.Getenv("CREDENTIALS_DIRECTORY"), path), beneath("/run/credentials", path):
		// systemd's LoadCredential= admits the service's user by an ACL, whose mask shows as the group's right to read.
		return 0o037
	}
	return 0o077
}

func isSecret(path string) bool {
	return slices.ContainsFunc(secretsDirs, func(dir string) bool { return beneath(dir, path) })
}

func beneath(dir, path string) bool {
	abs, err := filepath.Abs(path)
	return err == nil && dir != "" && strings.HasPrefix(abs, filepath.Clean(dir)+"/")
}

// padding is what Windows adds to ASCII: a byte order mark, and in UTF-16 a zero beside each letter. Package textfile cannot
// decode a key file, because a rotation appends with `>>`, which writes the shell's encoding and not the file's.
var padding = strings.NewReplacer("\ufeff", "", "\xff\xfe", "", "\xfe\xff", "", "\x00", "")

// ParseFile reads the contents of a key file: one key on each line. Empty lines, comments from # on, and a key that
// was there before are skipped.
func ParseFile(data []byte) ([]Key, error) {
	var keys []Key
	number := 0
	for line := range strings.Lines(padding.Replace(string(data))) {
		number++
		line = strings.TrimSpace(line)
		if line == "" || line[0] == '#' {
			continue
		}
		if strings.Count(line, prefix) > 1 { // as when the first had no newline behind it
			return nil, fmt.Errorf("line %d: there are several keys on it; each needs a line of its own", number)
		}
		text, _, _ := strings.Cut(line, "#")
		k, err := Parse(strings.TrimSpace(text))
		if err != nil {
			return nil, fmt.Errorf("line %d: %w", number, err)
		}
		if slices.Contains(keys, k) {
			continue
		}
		if len(keys) == MaxKeys {
			return nil, fmt.Errorf("line %d: there are more than %d keys; remove the oldest", number, MaxKeys)
		}
		keys = append(keys, k)
	}
	if len(keys) == 0 {
		return nil, errors.New("there is no key in it; copy the file from another peer, or make the first key with `hearsay keygen`")
	}
	return keys, nil
}
