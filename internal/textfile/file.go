package textfile

import (
	"fmt"
	"io"
	"io/fs"
	"os"
)

// maxFile limits the size of a file. It is enough for the passwords of 100,000 users. A larger file is refused.
const maxFile = 16 << 20

// Read returns the text of a file, as [Decode] does. It refuses a file of more than maxFile bytes.
func Read(path string) (string, error) {
	f, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer func() { _ = f.Close() }()
	data, err := io.ReadAll(io.LimitReader(f, maxFile+1))
	if err != nil {
		return "", err
	}
	if len(data) > maxFile {
		return "", fmt.Errorf("%s has more than %d bytes: name another file", path, maxFile)
	}
	text, err := Decode(data)
	if err != nil {
		return "", &fs.PathError{Op: "read", Path: path, Err: err}
	}
	return string(text), nil
}
