package journal

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"strings"
	"testing"
)

// Whatever has a Log can reach the state of every part. Only the Log itself and the exported functions may name that type.
func TestNoPartContainsOrTakesALog(t *testing.T) {
	names, err := filepath.Glob("*.go")
	if err != nil || len(names) == 0 {
		t.Fatalf("no source files: %v", err)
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
		ast.Inspect(file, func(node ast.Node) bool {
			switch n := node.(type) {
			case *ast.TypeSpec:
				return n.Name.Name != "Log"
			case *ast.FuncDecl:
				return !n.Name.IsExported() && !isMethodOfLog(n)
			case *ast.SelectorExpr: // a name of another package
				return false
			case *ast.Ident:
				if n.Name == "Log" {
					t.Errorf("%v: a Log reaches all parts. Pass the parts that are needed here", files.Position(n.Pos()))
				}
			}
			return true
		})
	}
}

func isMethodOfLog(f *ast.FuncDecl) bool {
	if f.Recv == nil {
		return false
	}
	pointer, ok := f.Recv.List[0].Type.(*ast.StarExpr)
	if !ok {
		return false
	}
	name, ok := pointer.X.(*ast.Ident)
	return ok && name.Name == "Log"
}
