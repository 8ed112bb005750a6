// Apiuse prints a Go program that uses every exported name of the module in a given folder, with explicit types. It covers
// constants, variables, functions, types, fields and methods. .ci/apidiff generates that program from a release, and compiles
// it against the current source to detect breaking changes.
package main

import (
	"flag"
	"fmt"
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"log"
	"os"
	"os/exec"
	"slices"
	"strings"
)

func main() {
	log.SetFlags(0)
	log.SetPrefix("apiuse: ")
	flag.Parse()
	if flag.NArg() != 1 {
		log.Fatal("name the folder of a module")
	}
	public, err := load(flag.Arg(0))
	if err != nil {
		log.Fatal(err)
	}
	var p program
	for _, pkg := range public {
		p.usePackage(pkg)
	}
	fmt.Print(p.source())
}

// load compiles the module in a folder, and returns the packages that other modules can import.
func load(dir string) ([]*types.Package, error) {
	list := exec.Command("go", "list", "-C", dir, "-export", "-f", `{{if and .GoFiles (ne .Name "main")}}{{.ImportPath}} {{.Export}}{{end}}`, "./...")
	list.Stderr = os.Stderr
	listed, err := list.Output()
	if err != nil {
		return nil, fmt.Errorf("compile the packages in %s: %w", dir, err)
	}
	var paths []string
	compiled := map[string]string{}
	for line := range strings.Lines(string(listed)) {
		path, file, _ := strings.Cut(strings.TrimSpace(line), " ")
		if path != "" && !isInternal(path) {
			paths = append(paths, path)
			compiled[path] = file
		}
	}
	if len(paths) == 0 {
		return nil, fmt.Errorf("%s has no package that others can import", dir)
	}
	packages := importer.ForCompiler(token.NewFileSet(), "gc", func(path string) (io.ReadCloser, error) {
		return os.Open(compiled[path])
	})
	var public []*types.Package
	for _, path := range paths {
		pkg, err := packages.Import(path)
		if err != nil {
			return nil, err
		}
		public = append(public, pkg)
	}
	return public, nil
}

func isInternal(path string) bool { return slices.Contains(strings.Split(path, "/"), "internal") }
