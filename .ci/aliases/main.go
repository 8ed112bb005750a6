// Aliases writes the public packages that forward to the protocol core. Run it at the root of a clone: go run ./.ci/aliases
//
// Releases up to 0.6.0 had seven packages of the core under peer/, and programs may import them. Each is now one file of aliases.
// It has only the names that release 0.6.0 exported, so a new name in the core does not become public.
package main

import (
	"bytes"
	"cmp"
	"fmt"
	"go/format"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"log"
	"maps"
	"os"
	"os/exec"
	"path"
	"slices"
	"strings"
)

// release is the last release that had the code in the public packages.
const release = "5f24790d"

// forwarded are the packages of the core that have a public package of the same name under peer/.
var forwarded = []string{"wire", "plumtree", "mesh", "planted", "member/overlay", "member/trickle", "log/journal"}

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
	f := file{core: core, imports: map[string]bool{}}
	for _, name := range names {
		object := core.Scope().Lookup(name)
		if object == nil {
			return fmt.Errorf("the core lacks %s, which release %s exported: restore it", name, release)
		}
		f.declare(object)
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

// releasedNames returns the sorted names that a folder's package exported in the release.
func releasedNames(folder string) ([]string, error) {
	list, err := git("ls-tree", "--name-only", release, folder+"/")
	if err != nil {
		return nil, err
	}
	names := map[string]bool{}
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
		for declared := range parsed.Scope.Objects { //nolint:staticcheck // a file's own top-level names need no type information
			if token.IsExported(declared) {
				names[declared] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(names)), nil
}

func git(args ...string) ([]byte, error) {
	out, err := exec.Command("git", args...).Output() //nolint:gosec // the arguments are paths of this repository
	if err != nil {
		return nil, fmt.Errorf("git %s: %w; this needs a clone with its history", args[0], err)
	}
	return out, nil
}

// file is the one file of a public package.
type file struct {
	core    *types.Package
	imports map[string]bool
	body    bytes.Buffer
}

// qualify returns the name by which the file refers to a package, and imports that package.
func (f *file) qualify(p *types.Package) string {
	if p == f.core {
		return ""
	}
	f.imports[p.Path()] = true
	return p.Name()
}

func (f *file) declare(object types.Object) {
	switch object := object.(type) {
	case *types.TypeName:
		fmt.Fprintf(&f.body, "type %s = core.%[1]s\n\n", object.Name())
	case *types.Const:
		fmt.Fprintf(&f.body, "const %s = core.%[1]s\n\n", object.Name())
	case *types.Var:
		fmt.Fprintf(&f.body, "var %s = core.%[1]s\n\n", object.Name())
	case *types.Func:
		f.declareFunction(object.Name(), object.Signature())
	}
}

func (f *file) declareFunction(name string, s *types.Signature) {
	var typeParameters, parameters, arguments []string
	for p := range s.TypeParams().TypeParams() {
		typeParameters = append(typeParameters, p.Obj().Name()+" "+types.TypeString(p.Constraint(), f.qualify))
	}
	for p := range s.Params().Variables() {
		argument := cmp.Or(strings.Trim(p.Name(), "_"), fmt.Sprint("p", len(arguments)))
		arguments = append(arguments, argument)
		parameters = append(parameters, argument+" "+types.TypeString(p.Type(), f.qualify))
	}
	if last := len(arguments) - 1; s.Variadic() {
		arguments[last] += "..."
		parameters[last] = strings.Replace(parameters[last], "[]", "...", 1)
	}
	head := name
	if len(typeParameters) > 0 {
		head += "[" + strings.Join(typeParameters, ", ") + "]"
	}
	call := fmt.Sprintf("core.%s(%s)", name, strings.Join(arguments, ", "))
	var results []string
	for r := range s.Results().Variables() {
		results = append(results, types.TypeString(r.Type(), f.qualify))
	}
	if len(results) > 0 {
		call = "return " + call
	}
	fmt.Fprintf(&f.body, "func %s(%s) (%s) { %s }\n\n", head, strings.Join(parameters, ", "), strings.Join(results, ", "), call)
}

const header = `// Code generated by go run ./.ci/aliases. DO NOT EDIT.

// Package %s gives programs the types and functions of the protocol core's package of the same name.
// Their documentation is there:
//
//	go doc %s
package %[1]s

import (
	core %[2]q
`

func (f *file) source() ([]byte, error) {
	source := fmt.Appendf(nil, header, f.core.Name(), f.core.Path())
	for _, imported := range slices.Sorted(maps.Keys(f.imports)) {
		source = fmt.Appendf(source, "\t%q\n", imported)
	}
	return format.Source(fmt.Appendf(source, ")\n\n%s", f.body.Bytes()))
}
