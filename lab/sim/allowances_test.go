package sim

import (
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var markdownLink = regexp.MustCompile(`\[([^]]*)\]\([^)]*\)`)

// rowsOf returns what each row in the tables of a page says about telling the user, by the text of its first cell.
func rowsOf(t *testing.T, page string) map[string]notice {
	t.Helper()
	content, err := os.ReadFile(filepath.Join("..", "..", page))
	if err != nil {
		t.Fatal(err)
	}
	rows := map[string]notice{}
	var header []string
	for line := range strings.Lines(markdownLink.ReplaceAllString(string(content), "$1")) {
		switch {
		case !strings.HasPrefix(line, "|"):
			header = nil
		case header == nil:
			header = cellsOf(line)
		default:
			cells := cellsOf(line)
			rows[cells[0]] = noticeIn(header, cells)
		}
	}
	return rows
}

func cellsOf(line string) []string {
	cells := strings.Split(line, "|")[1:]
	for i := range cells {
		cells[i] = strings.TrimSpace(cells[i])
	}
	return cells
}

// noticeIn reads the column "told?" of a row. It returns the cell itself if that has no known form.
func noticeIn(header, cells []string) notice {
	column := slices.Index(header, "told?")
	if column < 0 {
		return noColumn
	}
	switch cell := cells[column]; {
	case cell == "**No**":
		return notTold
	case strings.HasPrefix(cell, "If evidence"):
		return toldIfEvidence
	case strings.HasPrefix(cell, "Yes"), strings.HasPrefix(cell, "`missed`"), strings.HasPrefix(cell, "`gap`"):
		return told
	default:
		return notice(cell)
	}
}

func TestEachAllowanceHasItsRowInTheManual(t *testing.T) {
	for _, a := range allowances {
		says, exists := rowsOf(t, a.page)[a.row]
		switch {
		case !exists:
			t.Errorf("%s: %s has no row %q", a.name, a.page, a.row)
		case says != a.told:
			t.Errorf("%s: the allowance says %q, and its row in %s says %q", a.name, a.told, a.page, says)
		}
	}
}

// appliedAllowances lists the variables on which the judge calls grants or margin.
func appliedAllowances(t *testing.T) map[string]bool {
	t.Helper()
	names, err := filepath.Glob("*.go")
	if err != nil {
		t.Fatal(err)
	}
	applied := map[string]bool{}
	for _, name := range names {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for node := range ast.Preorder(file) {
			method, ok := node.(*ast.SelectorExpr)
			if !ok || method.Sel.Name != "grants" && method.Sel.Name != "margin" {
				continue
			}
			if variable, ok := method.X.(*ast.Ident); ok {
				applied[variable.Name] = true
			}
		}
	}
	return applied
}

func TestTheJudgeAppliesExactlyTheDeclaredAllowances(t *testing.T) {
	applied := appliedAllowances(t)
	for _, a := range allowances {
		if !applied[a.name] {
			t.Errorf("%s is declared twice, or the judge never applies it", a.name)
		}
		delete(applied, a.name)
	}
	for name := range applied {
		t.Errorf("the judge applies %s, and no allowance of that name is declared", name)
	}
}
