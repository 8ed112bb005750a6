// Apiuse prints a Go program that uses every exported name of some packages of a module, with explicit types. It covers
// constants, variables, functions, types, fields and methods, and each line ends with the name that it uses. .ci/apidiff
// generates that program from the last release, and compiles it against the current source to detect breaking changes.
package main

import (
	"fmt"
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"log"
	"os"
	"os/exec"
	"strings"
)

func main() {
	log.SetFlags(0)
	log.SetPrefix("apiuse: ")
	if len(os.Args) < 3 {
		log.Fatal("name the folder of a module, and then its packages")
	}
	public, err := load(os.Args[1], os.Args[2:])
	if err != nil {
		log.Fatal(err)
	}
	p := program{public: os.Args[2:]}
	for _, pkg := range public {
		p.usePackage(pkg)
	}
	fmt.Print(p.source())
}

// load compiles packages of the module in a folder.
func load(dir string, paths []string) ([]*types.Package, error) {
	list := exec.Command("go", append([]string{"list", "-C", dir, "-export", "-f", "{{.ImportPath}} {{.Export}}"}, paths...)...)
	list.Stderr = os.Stderr
	listed, err := list.Output()
	if err != nil {
		return nil, fmt.Errorf("compile the packages in %s: %w", dir, err)
	}
	compiled := map[string]string{}
	for line := range strings.Lines(string(listed)) {
		path, file, _ := strings.Cut(strings.TrimSpace(line), " ")
		compiled[path] = file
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
