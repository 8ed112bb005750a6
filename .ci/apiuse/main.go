// Apiuse prints a Go program that uses every exported name of the module in a given folder, with explicit types. It covers
// constants, variables, functions, types, fields and methods. .ci/apidiff generates that program from a release, and compiles
// it against the current source to detect breaking changes.
package main

import (
	"fmt"
	"go/importer"
	"go/token"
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
	if len(os.Args) != 2 {
		log.Fatal("name the folder of a module")
	}
	source, err := generate(os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	fmt.Print(source)
}

func generate(dir string) (string, error) {
	list := exec.Command("go", "list", "-C", dir, "-export", "-f", `{{if and .GoFiles (ne .Name "main")}}{{.ImportPath}} {{.Export}}{{end}}`, "./...")
	list.Stderr = os.Stderr
	listed, err := list.Output()
	if err != nil {
		return "", fmt.Errorf("compile the packages in %s: %w", dir, err)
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
		return "", fmt.Errorf("%s has no package that others can import", dir)
	}
	packages := importer.ForCompiler(token.NewFileSet(), "gc", func(path string) (io.ReadCloser, error) {
		return os.Open(compiled[path])
	})
	var p program
	for _, path := range paths {
		pkg, err := packages.Import(path)
		if err != nil {
			return "", err
		}
		p.usePackage(pkg)
	}
	return p.source(), nil
}

func isInternal(path string) bool { return slices.Contains(strings.Split(path, "/"), "internal") }
