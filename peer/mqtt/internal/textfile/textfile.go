// Package textfile reads small text files.
package textfile

import (
	"fmt"
	"io"
	"os"
)

// maxFile limits the size of a password, ACL or certificate file. It is enough for 100,000 users. A larger file is refused.
const maxFile = 16 << 20

// Read returns the content of a file. It refuses one of more than maxFile bytes.
func Read(path string) (string, error) {
	f, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer func() { _ = f.Close() }()
	data, err := io.ReadAll(io.LimitReader(f, maxFile+1))
	if len(data) > maxFile {
		return "", fmt.Errorf("%s has more than %d bytes: name another file", path, maxFile)
	}
	return string(data), err
}
