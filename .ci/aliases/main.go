// Aliases writes the public packages that forward to the protocol core. Run it at the root of a clone: go run ./.ci/aliases
//
// Releases up to 0.6.0 had seven packages of the core under peer/, and programs may import them. Each is now one file.
// It has only the names that release 0.6.0 exported, so a new name in the core does not become public.
//
// Most types are aliases, which make each new method public. The types that grow most are forwarding types instead: they have the
// layout of the core's type, and only the methods that release 0.9.0 exported.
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

// forwarded are the packages of the core that have a public package of the same name under peer/.
var forwarded = []string{"wire", "plumtree", "mesh", "planted", "member/overlay", "member/trickle", "log/journal"}

// forwardingTypes are the types that are not aliases. No field or method of an alias may mention one of them, because
// programs cannot name the core's type.
var forwardingTypes = map[string][]string{
	"journal":  {"Log", "Pages", "Router"},
	"mesh":     {"Mesh", "ValueFiles"},
	"plumtree": {"Tree"},
}

func main() {
	log.SetFlags(0)
	log.SetPrefix("aliases: ")
	compiled := importer.ForCompiler(token.NewFileSet(), "gc", exportData)
	for _, folder := range forwarded {
		core, err := compiled.Import("hearsay/internal/core/" + folder)
		if err != nil {
			log.Fatal(err)
		}
		if err := forward(core); err != nil {
			log.Fatalf("%s: %v", core.Name(), err)
		}
	}
}

// exportData compiles a package, and opens the description of its exported names.
func exportData(pkg string) (io.ReadCloser, error) {
	list := exec.Command("go", "list", "-export", "-f", "{{.Export}}", pkg) //nolint:gosec // the package is one of this module
	list.Stderr = os.Stderr
	name, err := list.Output()
	if err != nil {
		return nil, fmt.Errorf("compile %s: %w", pkg, err)
	}
	return os.Open(strings.TrimSpace(string(name)))
}

// forward writes the public package for a package of the core.
func forward(core *types.Package) error {
	public := "peer/" + core.Name()
	names, err := releasedNames(public)
	if err != nil {
		return err
	}
	f := file{core: core, names: names, imports: map[string]string{}}
	for _, name := range names {
		object := core.Scope().Lookup(name)
		if object == nil {
			return fmt.Errorf("the core lacks %s, which release %s exported: restore it", name, lastWithCode)
		}
		f.declare(object)
	}
	for _, name := range forwardingTypes[core.Name()] {
		if err := forwardMethods(&f, name); err != nil {
			return err
		}
	}
	source, err := f.source()
	if err != nil {
		return err
	}
	if err := os.MkdirAll(public, 0o750); err != nil {
		return err
	}
	return os.WriteFile(public+"/aliases.go", source, 0o600)
}

// forwardMethods declares the released methods of a forwarding type.
func forwardMethods(f *file, typeName string) error {
	names, err := releasedMethods(strings.TrimPrefix(f.core.Path(), "hearsay/"), typeName)
	if err != nil {
		return err
	}
	methods := types.NewMethodSet(types.NewPointer(f.core.Scope().Lookup(typeName).Type()))
	for _, name := range names {
		method := methods.Lookup(f.core, name)
		if method == nil {
			return fmt.Errorf("the core lacks %s.%s, which release %s exported: restore it", typeName, name, lastWithAliases)
		}
		f.declareMethod(typeName, name, method.Type().(*types.Signature))
	}
	return nil
}
