package node

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"strings"
	"testing"
)

// A part that held the Node could reach the state of all others. The packages of the other parts cannot even import this one.
func TestNoPartHoldsTheNode(t *testing.T) {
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
			var held ast.Node
			switch s := syntax.(type) {
			case *ast.StructType:
				held = s.Fields
			case *ast.FuncDecl:
				if s.Recv != nil {
					held = s.Type.Params
				}
			}
			if held != nil && mentionsNode(held) {
				t.Errorf("%s: a field or a method's parameter has a Node: give it only the parts that it needs", files.Position(held.Pos()))
			}
		}
	}
}

func mentionsNode(tree ast.Node) bool {
	for syntax := range ast.Preorder(tree) {
		if name, ok := syntax.(*ast.Ident); ok && name.Name == "Node" {
			return true
		}
	}
	return false
}
