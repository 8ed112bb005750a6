package cli

import (
	"path/filepath"
	"strings"
)

// CalledAs returns the name by which a program was invoked, given os.Args[0]. If arg0 has no file name, it returns usual.
func CalledAs(arg0, usual string) string {
	name := filepath.Base(arg0)
	if ext := filepath.Ext(name); strings.EqualFold(ext, ".exe") {
		name = strings.TrimSuffix(name, ext)
	}
	if name == "" || name == "." || name == string(filepath.Separator) {
		return usual
	}
	return name
}
