package main

import (
	"fmt"
	"go/ast"
	"go/token"
	"go/types"
	"strings"
)

// mutant is one change to one expression or statement.
type mutant struct {
	name   string // file:line:column:operator
	change string // a description of the change, for the report
	source *source
	node   ast.Node
	// guarded is the template of the node's new code, in which a call of mutantOn switches the change on. Its placeholders are
	// $id for the mutant's number, $node for the node, and $x and $y for the operands. A mutant that uses the operands must
	// come before the other mutants of the same node.
	guarded string
	x, y    ast.Expr
}

var (
	boundaries = map[token.Token]struct{ becomes, guarded string }{
		token.LSS: {"<=", "mutantLess($id, $x, $y)"},
		token.GEQ: {">", "!mutantLess($id, $x, $y)"},
		token.GTR: {">=", "mutantGreater($id, $x, $y)"},
		token.LEQ: {"<", "!mutantGreater($id, $x, $y)"},
	}
	opposites = map[token.Token]token.Token{
		token.LSS: token.GEQ, token.GEQ: token.LSS, token.GTR: token.LEQ, token.LEQ: token.GTR,
		token.EQL: token.NEQ, token.NEQ: token.EQL, token.LAND: token.LOR, token.LOR: token.LAND,
		token.ADD: token.SUB, token.SUB: token.ADD, token.INC: token.DEC, token.DEC: token.INC,
		token.ADD_ASSIGN: token.SUB_ASSIGN, token.SUB_ASSIGN: token.ADD_ASSIGN,
	}
)

const inverted = "(($node) != mutantOn($id))"

// finder collects the mutants of one file.
type finder struct {
	*source
	found []*mutant
}

// mutants lists the mutants in the file's functions. It skips constant expressions, and the code of planted bugs.
func (s *source) mutants() []*mutant {
	f := &finder{source: s}
	for _, declaration := range s.tree.Decls {
		if function, ok := declaration.(*ast.FuncDecl); ok && function.Body != nil {
			f.walk(function.Body)
		}
	}
	return f.found
}

// walk visits the operands of a node before the node, so that the guards of one node nest from the inside out.
func (f *finder) walk(node ast.Node) {
	if f.excluded(node) {
		return
	}
	ast.Inspect(node, func(child ast.Node) bool {
		if child != node && child != nil {
			f.walk(child)
		}
		return child == node
	})
	switch n := node.(type) {
	case *ast.BinaryExpr:
		f.binary(n)
	case *ast.IfStmt:
		f.force(n.Cond)
	case *ast.SwitchStmt:
		f.cases(n)
	case *ast.ReturnStmt:
		f.results(n)
	case *ast.IncDecStmt:
		becomes := opposites[n.Tok].String()
		f.add(n, n.TokPos, "step", "becomes "+becomes, either("$x"+becomes, "$node"), n.X, nil)
		f.drop(n)
	case *ast.AssignStmt:
		f.assignment(n)
	case *ast.ExprStmt:
		// Keep calls of panic, because a function that ends with one does not compile without it.
		if call, ok := n.X.(*ast.CallExpr); ok && types.ExprString(call.Fun) != "panic" {
			f.drop(n)
		}
	}
}

func (f *finder) excluded(node ast.Node) bool {
	switch n := node.(type) {
	case *ast.IfStmt:
		return plantedOnly(n.Cond) && n.Else == nil
	case *ast.ForStmt:
		return plantedOnly(n.Cond)
	case *ast.CaseClause:
		return len(n.List) == 1 && plantedOnly(n.List[0])
	case ast.Expr:
		return plantedOnly(n) || f.types.Types[n].Value != nil
	}
	return false
}

// plantedOnly reports whether a condition is false unless a bug is planted.
func plantedOnly(condition ast.Expr) bool {
	switch c := ast.Unparen(condition).(type) {
	case *ast.CallExpr:
		return types.ExprString(c.Fun) == "planted.On"
	case *ast.BinaryExpr:
		if c.Op == token.LAND {
			return plantedOnly(c.X) || plantedOnly(c.Y)
		}
		return c.Op == token.LOR && plantedOnly(c.X) && plantedOnly(c.Y)
	}
	return false
}

// plantedSwitch reports whether a condition depends on planted bugs alone.
func plantedSwitch(condition ast.Expr) bool {
	if not, ok := condition.(*ast.UnaryExpr); ok {
		return plantedOnly(not.X)
	}
	return plantedOnly(condition)
}

func (f *finder) binary(n *ast.BinaryExpr) {
	opposite, ok := opposites[n.Op]
	if !ok {
		return
	}
	change := fmt.Sprintf("%s becomes %s", n.Op, opposite)
	switch n.Op {
	case token.LAND, token.LOR:
		if !plantedSwitch(n.X) && !plantedSwitch(n.Y) {
			guarded := "(mutantOn($id) && (($x) " + opposite.String() + " ($y)) || !mutantOn($id) && ($node))"
			f.add(n, n.OpPos, "logic", change, guarded, n.X, n.Y)
		}
	case token.ADD, token.SUB:
		if f.is(n, types.IsInteger|types.IsFloat) {
			function := map[token.Token]string{token.ADD: "mutantAdd", token.SUB: "mutantSubtract"}[n.Op]
			if basic, ok := f.types.TypeOf(n).(*types.Basic); ok {
				function += "[" + basic.Name() + "]" // be explicit: an expression such as 1<<n - 1 gets its type from its context
			}
			f.add(n, n.OpPos, "sign", change, function+"($id, $x, $y)", n.X, n.Y)
		}
	default:
		if b, ok := boundaries[n.Op]; ok {
			f.add(n, n.OpPos, "boundary", fmt.Sprintf("%s becomes %s", n.Op, b.becomes), b.guarded, n.X, n.Y)
		}
		f.add(n, n.OpPos, "negate", change, inverted, nil, nil)
	}
}

func (f *finder) force(condition ast.Expr) {
	if f.excluded(condition) || plantedSwitch(condition) {
		return
	}
	f.add(condition, condition.Pos(), "true", "is always true", "(($node) || mutantOn($id))", nil, nil)
	f.add(condition, condition.Pos(), "false", "is always false", "(($node) && !mutantOn($id))", nil, nil)
}

func (f *finder) cases(n *ast.SwitchStmt) {
	if n.Tag != nil {
		return
	}
	for _, clause := range n.Body.List {
		for _, condition := range clause.(*ast.CaseClause).List {
			f.force(condition)
		}
	}
}

func (f *finder) results(n *ast.ReturnStmt) {
	for _, result := range n.Results {
		if f.is(result, types.IsBoolean) {
			f.add(result, result.Pos(), "flip", "is returned inverted", inverted, nil, nil)
		}
	}
}

func (f *finder) assignment(n *ast.AssignStmt) {
	if n.Tok == token.DEFINE {
		return
	}
	if opposite, ok := opposites[n.Tok]; ok && f.is(n.Lhs[0], types.IsNumeric) {
		f.add(n, n.TokPos, "sign", "becomes "+opposite.String(), either("$x "+opposite.String()+" $y", "$node"), n.Lhs[0], n.Rhs[0])
	}
	f.drop(n)
}

func (f *finder) drop(n ast.Stmt) {
	f.add(n, n.Pos(), "drop", "is dropped", either("", "$node"), nil, nil)
}

// either returns code that runs one of two statements, depending on the mutant's switch. The code is a function call, so it is
// also valid in the header of an if or a for statement.
func either(changed, original string) string {
	return "func() { if mutantOn($id) { " + changed + " } else { " + original + " } }()"
}

func (f *finder) is(e ast.Expr, kind types.BasicInfo) bool {
	basic, ok := f.types.TypeOf(e).Underlying().(*types.Basic)
	return ok && basic.Info()&kind != 0
}

func (f *finder) add(node ast.Node, at token.Pos, operator, change, guarded string, x, y ast.Expr) {
	position := f.lines.Position(at)
	code, _, _ := strings.Cut(f.between(node.Pos(), node.End()), "\n")
	f.found = append(f.found, &mutant{
		name:   fmt.Sprintf("%s:%d:%d:%s", f.path, position.Line, position.Column, operator),
		change: fmt.Sprintf("`%s` %s", code, change),
		source: f.source, node: node, guarded: guarded, x: x, y: y,
	})
}
