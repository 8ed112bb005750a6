package bookmark

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"os"
)

// A Sidecar is a file that a run writes beside the resume file.
type Sidecar struct {
	Suffix string                 // makes its name from that of the resume file
	IsOurs func(data []byte) bool // reports whether a run has written this content
}

// keepForeign copies the resume file and the files beside it, if they hold what no run has written. A damaged position looks
// like any other word, so a mistyped path would otherwise destroy a short file.
func keepForeign(resume string, warn func(string), sidecars []Sidecar) error {
	own := []Sidecar{{"", hasPosition}, {nextSuffix, hasPosition}, {idleSuffix, hasIdleHeading}}
	for _, file := range append(own, sidecars...) {
		path := resume + file.Suffix
		if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
			continue
		}
		data, err := os.ReadFile(path)
		if err != nil {
			return &PathError{err}
		}
		if file.IsOurs(data) || len(bytes.Trim(data, "\x00")) == 0 {
			continue
		}
		// The content names the copy, so it replaces no other, and a run that fails again and again makes only one.
		sum := sha256.Sum256(data)
		kept := fmt.Sprintf("%s.damaged-%x", path, sum[:4])
		if err := WriteSynced(kept, data, 0o600); err != nil {
			return SaveError(err)
		}
		warn(fmt.Sprintf("%s is damaged or belongs to another program, and --resume writes over it; its content is kept in %s", path, kept))
	}
	return nil
}

func hasPosition(data []byte) bool {
	found := fileForm.FindSubmatch(data)
	if found == nil {
		return false
	}
	_, err := checked(string(found[1]))
	return err == nil
}
