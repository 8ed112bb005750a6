package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"maps"
	"os/exec"
	"path"
	"slices"
	"strings"
)

const (
	// lastWithCode is the last release that had the code in the public packages.
	lastWithCode = "5f24790d"
	// lastWithAliases is a release that exports every released method of the forwarding types. Those of
	// package journal were aliases in the next release too, but gained no method there.
	lastWithAliases = "d1380f84"
)

// releasedNames returns the sorted names that a public folder's package exported.
func releasedNames(folder string) ([]string, error) {
	files, err := parseAt(lastWithCode, folder)
	if err != nil {
		return nil, err
	}
	names := map[string]bool{}
	for _, parsed := range files {
		for declared := range parsed.Scope.Objects { //nolint:staticcheck // a file's own top-level names need no type information
			if token.IsExported(declared) {
				names[declared] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(names)), nil
}

// releasedMethods returns the sorted methods that a type of the core exported through its alias.
func releasedMethods(folder, typeName string) ([]string, error) {
	files, err := parseAt(lastWithAliases, folder)
	if err != nil {
		return nil, err
	}
	var names []string
	for _, parsed := range files {
		for _, declaration := range parsed.Decls {
			method, ok := declaration.(*ast.FuncDecl)
			if !ok || method.Recv == nil || !method.Name.IsExported() {
				continue
			}
			if types.ExprString(method.Recv.List[0].Type) == "*"+typeName {
				names = append(names, method.Name.Name)
			}
		}
	}
	slices.Sort(names)
	return names, nil
}

// parseAt parses a folder's package as it was in a release, without its tests.
func parseAt(release, folder string) ([]*ast.File, error) {
	list, err := git("ls-tree", "--name-only", release, folder+"/")
	if err != nil {
		return nil, err
	}
	var files []*ast.File
	for _, name := range strings.Fields(string(list)) {
		if path.Ext(name) != ".go" || strings.HasSuffix(name, "_test.go") {
			continue
		}
		source, err := git("show", release+":"+name)
		if err != nil {
			return nil, err
		}
		parsed, err := parser.ParseFile(token.NewFileSet(), name, source, 0)
		if err != nil {
			return nil, err
		}
		files = append(files, parsed)
	}
	return files, nil
}

func git(args ...string) ([]byte, error) {
	out, err := exec.Command("git", args...).Output() //nolint:gosec // the arguments are paths of this repository
	if err != nil {
		return nil, fmt.Errorf("git %s: %w; this needs a clone with its history", args[0], err)
	}
	return out, nil
}
