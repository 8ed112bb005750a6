package docs

import (
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// importableComments returns the first comments of the packages that another module can import, by their folders.
func importableComments(t *testing.T) map[string]string {
	t.Helper()
	repository := os.DirFS("..")
	comments := map[string]string{}
	require.NoError(t, fs.WalkDir(repository, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || name == "." {
			return err
		}
		if entry.IsDir() {
			_, noModule := fs.Stat(repository, name+"/go.mod")
			if noModule == nil || entry.Name() == "internal" || entry.Name() == "testdata" || entry.Name()[0] == '.' {
				return fs.SkipDir
			}
		}
		if !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") {
			return nil
		}
		file, err := parser.ParseFile(token.NewFileSet(), "../"+name, nil, parser.PackageClauseOnly|parser.ParseComments)
		if err == nil && file.Name.Name != "main" {
			comments[path.Dir(name)] += file.Doc.Text()
		}
		return err
	}))
	return comments
}

func TestEightPackagesAreForUsersAndEachOtherSaysWhyItCanBeImported(t *testing.T) {
	comments := importableComments(t)
	maps.DeleteFunc(comments, func(_, comment string) bool { return strings.Contains(comment, "It is not internal only because") })
	require.Equal(t, []string{
		"lab/labtest", "lab/tchearsay", "peer/api", "peer/keys", "peer/mqtt", "peer/node", "peer/node/nodetest", "peer/telemetry",
	}, slices.Sorted(maps.Keys(comments)))
}
