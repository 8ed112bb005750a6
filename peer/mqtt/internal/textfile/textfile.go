// Package textfile reads and replaces small text files.
package textfile

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"hearsay/peer/internal/shell/disk"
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

// Replace stores a text and a newline. After a power cut, the file has either its old or its new content.
func Replace(path, text string) error {
	file, err := os.OpenFile(path+".new", os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintln(file, text)
	if err := errors.Join(err, file.Sync(), file.Close()); err != nil {
		return err
	}
	return errors.Join(disk.Rename(file.Name(), path), disk.SyncFolder(filepath.Dir(path)))
}
