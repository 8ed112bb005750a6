package internal_test

import (
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// layers has the folders of lab/internal from the top down, as lab/README.md describes them.
var layers = [][]string{
	{"cli"},
	{"view"},
	{"control", "scenario", "lesson", "replay", "engine"},
	{"watch", "site"},
	{"fleet", "maelstrom"},
	{"sim"},
	{"kit"},
}

// depthOf returns the layer of a path within lab/internal, from 0 at the top, or -1.
func depthOf(path string) int {
	folder, _, _ := strings.Cut(path, "/")
	return slices.IndexFunc(layers, func(layer []string) bool { return slices.Contains(layer, folder) })
}

// Tests are exempt: that of a fleet may well watch it through the model.
func TestNoImportRunsBackUp(t *testing.T) {
	imports := 0
	require.NoError(t, fs.WalkDir(os.DirFS("."), ".", func(name string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") {
			return err
		}
		if depthOf(name) < 0 {
			t.Errorf("%s is in no layer: move it into one, or add its folder here and to lab/README.md", name)
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.ImportsOnly)
		if err != nil {
			return err
		}
		for _, imported := range file.Imports {
			path, ours := strings.CutPrefix(strings.Trim(imported.Path.Value, `"`), "hearsay/lab/internal/")
			if !ours {
				continue
			}
			imports++
			if depthOf(path) < depthOf(name) {
				t.Errorf("%s imports %s, which is in a layer above it", name, path)
			}
		}
		return nil
	}))
	require.Positive(t, imports)
}
