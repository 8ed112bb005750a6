package cli

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"os"

	"hearsay/peer/journal"
)

// keepForeign copies the resume file and the files beside it, if they hold what no run has written. A damaged position looks
// like any other word, so a mistyped path would otherwise destroy a short file.
func keepForeign(path string, s *streams) error {
	for _, file := range []struct {
		path   string
		isOurs func([]byte) bool
	}{
		{path, hasPosition},
		{path + nextSuffix, hasPosition},
		{path + valuesSuffix, hasValuesHeading},
	} {
		if info, err := os.Stat(file.path); err != nil || !info.Mode().IsRegular() {
			continue
		}
		data, err := os.ReadFile(file.path)
		if err != nil {
			return flagError("resume", err)
		}
		if file.isOurs(data) || len(bytes.Trim(data, "\x00")) == 0 {
			continue
		}
		// The content names the copy, so it replaces no other, and a run that fails again and again makes only one.
		sum := sha256.Sum256(data)
		kept := fmt.Sprintf("%s.damaged-%x", file.path, sum[:4])
		if err := writeSynced(kept, data, 0o600); err != nil {
			return cannotSave(err)
		}
		s.sayf("%s is damaged or belongs to another program, and --resume writes over it; its content is kept in %s", file.path, kept)
	}
	return nil
}

func hasPosition(data []byte) bool {
	found := resumeForm.FindSubmatch(data)
	if found == nil {
		return false
	}
	_, err := journal.ParsePosition(string(found[1]))
	return err == nil
}
