package watch

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
)

// modelParts returns the fields of Model that are parts, in their order.
func modelParts() (parts []reflect.StructField) {
	for _, field := range reflect.VisibleFields(reflect.TypeFor[Model]()) {
		if field.Type.Kind() == reflect.Pointer {
			field.Type = field.Type.Elem()
		}
		if field.Type.Kind() == reflect.Struct {
			parts = append(parts, field)
		}
	}
	return parts
}

// eachDeclaration calls do with the package's types and functions, and the name of the type that each belongs to.
func eachDeclaration(t *testing.T, do func(owner string, declaration ast.Node, files *token.FileSet)) {
	t.Helper()
	names, err := filepath.Glob("*.go")
	if err != nil || len(names) == 0 {
		t.Fatal("no source files:", err)
	}
	files := token.NewFileSet()
	for _, name := range names {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(files, name, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for syntax := range ast.Preorder(file) {
			switch s := syntax.(type) {
			case *ast.TypeSpec:
				do(s.Name.Name, s, files)
			case *ast.FuncDecl:
				do(ownerOf(s), s, files)
			}
		}
	}
}

// ownerOf returns the type of a method's receiver, or the name of a function.
func ownerOf(f *ast.FuncDecl) string {
	if f.Recv != nil {
		for syntax := range ast.Preorder(f.Recv.List[0].Type) {
			if name, ok := syntax.(*ast.Ident); ok {
				return name.Name
			}
		}
	}
	return f.Name.Name
}

// A part that held the Model could reach all others.
func TestOnlyTheShellHoldsTheModel(t *testing.T) {
	allowed := []string{"Model", "NewModel", "Watch", "New", "Options", "tableReader"}
	eachDeclaration(t, func(owner string, declaration ast.Node, files *token.FileSet) {
		for syntax := range ast.Preorder(declaration) {
			if name, ok := syntax.(*ast.Ident); ok && name.Name == "Model" && !slices.Contains(allowed, owner) {
				t.Errorf("%s: %s has a Model: give it only the parts that it needs", files.Position(name.Pos()), owner)
			}
		}
	})
}

// Without circles, a part can be read with only those before it in mind.
func TestAPartHoldsOnlyEarlierParts(t *testing.T) {
	parts := modelParts()
	for i, part := range parts {
		for _, later := range parts[i:] {
			isLater := func(held reflect.StructField) bool { return held.Type == reflect.PointerTo(later.Type) }
			if slices.ContainsFunc(reflect.VisibleFields(part.Type), isLater) {
				t.Errorf("%s holds %s, which comes later in Model: let Model call both", part.Name, later.Name)
			}
		}
	}
}

// Parts share a package, so the compiler would let x.roster.places pass. Only the environment is there for all to read.
func TestAPartsFieldsAreItsOwn(t *testing.T) {
	parts := map[string]reflect.Type{}
	for _, part := range modelParts() {
		parts[part.Name] = part.Type
	}
	delete(parts, "env")
	eachDeclaration(t, func(owner string, declaration ast.Node, files *token.FileSet) {
		for syntax := range ast.Preorder(declaration) {
			field, ok := syntax.(*ast.SelectorExpr)
			if !ok {
				continue
			}
			holder, ok := field.X.(*ast.SelectorExpr)
			if !ok {
				continue
			}
			part := parts[holder.Sel.Name]
			if part == nil || part.Name() == owner {
				continue
			}
			if _, isField := part.FieldByName(field.Sel.Name); isField {
				t.Errorf("%s: %s uses the field %s of %s: call a method of that part", files.Position(field.Pos()), owner, field.Sel.Name, part.Name())
			}
		}
	})
}
