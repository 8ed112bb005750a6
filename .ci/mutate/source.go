package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"path"
	"strings"
)

const (
	module = "hearsay/"
	core   = "internal/core/"
)

// coreFolders lists the folders of the pure packages, each after those that it imports. It leaves out the packages that only
// serve tests.
func coreFolders() (folders []string, err error) {
	listed, err := goCommand("list", "-deps", "./"+core+"...")
	for name := range strings.FieldsSeq(string(listed)) {
		servesTests := strings.HasSuffix(name, "test") || path.Base(name) == "planted"
		if strings.HasPrefix(name, module+core) && !servesTests {
			folders = append(folders, strings.TrimPrefix(name, module))
		}
	}
	return folders, err
}

// source is a parsed Go file.
type source struct {
	path  string // relative to the root of the repository
	text  []byte
	lines *token.File
	tree  *ast.File
	types *types.Info
}

func (s *source) folder() string { return path.Dir(s.path) }

func (s *source) between(from, to token.Pos) string {
	return string(s.text[s.lines.Offset(from):s.lines.Offset(to)])
}

// findMutants lists every mutant of the packages in these folders.
func findMutants(folders []string) ([]*mutant, error) {
	packages, err := listPackages(folders)
	if err != nil {
		return nil, err
	}
	files := token.NewFileSet()
	config := types.Config{Importer: importer.ForCompiler(files, "gc", func(path string) (io.ReadCloser, error) {
		return os.Open(packages[path].Export)
	})}
	var all []*mutant
	for _, folder := range folders {
		info := &types.Info{Types: map[ast.Expr]types.TypeAndValue{}}
		var sources []*source
		var trees []*ast.File
		for _, name := range packages[module+folder].GoFiles {
			s, err := parse(files, path.Join(folder, name), info)
			if err != nil {
				return nil, err
			}
			sources = append(sources, s)
			trees = append(trees, s.tree)
		}
		if _, err := config.Check(module+folder, files, trees, info); err != nil {
			return nil, err
		}
		for _, s := range sources {
			all = append(all, s.mutants()...)
		}
	}
	return all, nil
}

func parse(files *token.FileSet, name string, info *types.Info) (*source, error) {
	text, err := os.ReadFile(name)
	if err != nil {
		return nil, err
	}
	tree, err := parser.ParseFile(files, name, text, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	return &source{path: name, text: text, lines: files.File(tree.Pos()), tree: tree, types: info}, nil
}

type listedPackage struct {
	ImportPath string
	Export     string // the file with the package's export data
	GoFiles    []string
}

// listPackages returns the packages in these folders and all that they import, by import path.
func listPackages(folders []string) (map[string]listedPackage, error) {
	args := []string{"list", "-deps", "-export", "-json=ImportPath,Export,GoFiles"}
	for _, folder := range folders {
		args = append(args, "./"+folder)
	}
	listed, err := goCommand(args...)
	if err != nil {
		return nil, err
	}
	packages := map[string]listedPackage{}
	for decoder := json.NewDecoder(bytes.NewReader(listed)); decoder.More(); {
		var p listedPackage
		if err := decoder.Decode(&p); err != nil {
			return nil, fmt.Errorf("read the output of go list: %w", err)
		}
		packages[p.ImportPath] = p
	}
	return packages, nil
}

func goCommand(args ...string) ([]byte, error) {
	command := exec.Command("go", args...)
	command.Stderr = os.Stderr
	output, err := command.Output()
	if err != nil {
		return nil, fmt.Errorf("go %s: %w", strings.Join(args, " "), err)
	}
	return output, nil
}
