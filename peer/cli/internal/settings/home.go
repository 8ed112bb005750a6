package settings

import (
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"github.com/alecthomas/kong"

	"hearsay/peer/cli/internal/exit"
)

// pathPlaceholders are the placeholders in the help text, as in --data=DIR, by which we recognize a
// flag whose value is a path.
var pathPlaceholders = []string{"FILE", "DIR", "PATH"}

// ExpandHome replaces the tilde in ~/path with the home folder. A shell does not expand it in --data=~/path, and neither do
// unit files or environment files. The peer would otherwise create a folder named "~".
func ExpandHome(k *kong.Context) error {
	var values []*kong.Value
	for _, flag := range k.Flags() {
		if slices.Contains(pathPlaceholders, flag.PlaceHolder) {
			values = append(values, flag.Value)
		}
	}
	for _, argument := range k.Selected().Positional {
		if slices.Contains(pathPlaceholders, argument.Tag.PlaceHolder) {
			values = append(values, argument)
		}
	}
	for _, value := range values {
		path := reflect.Indirect(value.Target)
		if path.Kind() != reflect.String || !strings.HasPrefix(path.String(), "~/") {
			continue
		}
		home, err := os.UserHomeDir()
		if err != nil {
			return exit.UsageError{Err: fmt.Errorf("%s: %w; write the path in full", path.String(), err)}
		}
		path.SetString(filepath.Join(home, path.String()[1:]))
	}
	return nil
}
