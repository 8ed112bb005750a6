package disk

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"hearsay/internal/paste"
)

// KeyedName is the name of the empty file by which a data folder remembers that its peer had a key.
const KeyedName = "keyed"

// ErrHadKey is in the error for a data folder that a peer without a key must not use.
var ErrHadKey = errors.New("a peer with a key has used this folder")

// CheckUnkeyed returns an error with ErrHadKey if a peer with a key has used the folder at path.
func CheckUnkeyed(path string) error {
	marker := filepath.Join(path, KeyedName)
	if _, err := os.Lstat(marker); err != nil {
		return nil // If the folder cannot be read, Open reports that.
	}
	return fmt.Errorf("%w, and this peer has none, so anyone on the network could read its messages; "+
		"name the key file with --key-file (PEER_KEY_FILE, or Config.Keys in Go); "+
		"to open the folder on purpose, run `rm %s`", ErrHadKey, paste.Word(marker, filepath.Join("DIR", KeyedName)))
}

// Admit checks that a peer with or without a key may use the folder. With a key, it marks the folder.
func (f *Folder) Admit(keyed bool) error {
	if !keyed {
		return CheckUnkeyed(f.path)
	}
	f.keyed = true
	// On a full disk the peer can still relay messages. Create then tries again.
	if err := f.markKeyed(); err != nil && !IsFull(err) {
		return err
	}
	return nil
}

// markKeyed creates the marker of a keyed peer's folder, unless it exists. Create calls it too, so
// that no message is saved without it, even if the folder was deleted in the meantime.
func (f *Folder) markKeyed() error {
	if f.parent != nil {
		return f.parent.markKeyed()
	}
	if !f.keyed {
		return nil
	}
	marker := filepath.Join(f.path, KeyedName)
	if _, err := os.Lstat(marker); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := os.WriteFile(marker, nil, 0o600); err != nil {
		return err
	}
	return errors.Join(syncPath(marker, os.O_WRONLY), SyncFolder(f.path))
}
