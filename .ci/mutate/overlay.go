package main

import (
	"encoding/json"
	"go/ast"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// switches is the source that is added to each mutated package. The environment variable MUTANT holds the numbers of the active
// mutants. If it is not set, no mutant is active, and the process prints the number of each mutant that would have made a
// difference. The guards call mutantOn only when the mutant would make a difference.
const switches = `

import (
	"cmp"
	"os"
	"strconv"
	"strings"
	"sync/atomic"
)

var (
	mutantActive, mutantAny = mutantChoice()
	mutantReached           [$count]atomic.Bool
)

func mutantChoice() (active [$count]bool, some bool) {
	for _, word := range strings.Fields(os.Getenv("MUTANT")) {
		id, _ := strconv.Atoi(word)
		active[id] = true
		some = true
	}
	return active, some
}

func mutantOn(id int) bool {
	if mutantAny {
		return mutantActive[id]
	}
	if !mutantReached[id].Load() {
		mutantReached[id].Store(true)
		os.Stderr.WriteString("\n` + reachedPrefix + `" + strconv.Itoa(id) + "\n")
	}
	return false
}

func mutantLess[T cmp.Ordered](id int, x, y T) bool { return x < y || x == y && mutantOn(id) }

func mutantGreater[T cmp.Ordered](id int, x, y T) bool { return x > y || x == y && mutantOn(id) }

type mutantNumber interface {
	~int | ~int8 | ~int16 | ~int32 | ~int64 | ~uint | ~uint8 | ~uint16 | ~uint32 | ~uint64 | ~uintptr | ~float32 | ~float64
}

func mutantAdd[T mutantNumber](id int, x, y T) T {
	if y != 0 && mutantOn(id) {
		return x - y
	}
	return x + y
}

func mutantSubtract[T mutantNumber](id int, x, y T) T {
	if y != 0 && mutantOn(id) {
		return x + y
	}
	return x - y
}
`

const reachedPrefix = "reached mutant "

// writeOverlay writes the changed files to the folder work, and returns the file for `go build -overlay`. A mutant's number is
// its index in the sample.
func writeOverlay(work string, sample []*mutant) (string, error) {
	guards := map[ast.Node][]int{}
	sources := map[*source]bool{}
	for id, m := range sample {
		guards[m.node] = append(guards[m.node], id)
		sources[m.source] = true
	}
	texts := map[string]string{}
	for s := range sources {
		r := rewriter{s, sample, guards}
		texts[s.path] = s.between(s.tree.FileStart, s.tree.Pos()) + r.code(s.tree) + "\n"
		texts[s.folder()+"/mutant_switches.go"] = "package " + s.tree.Name.Name + strings.ReplaceAll(switches, "$count", strconv.Itoa(len(sample)))
	}
	var overlay struct{ Replace map[string]string }
	overlay.Replace = map[string]string{}
	for name, text := range texts {
		overlay.Replace[name] = filepath.Join(work, strings.ReplaceAll(name, "/", "_"))
		if err := os.WriteFile(overlay.Replace[name], []byte(text), 0o600); err != nil {
			return "", err
		}
	}
	encoded, err := json.Marshal(overlay)
	if err != nil {
		return "", err
	}
	file := filepath.Join(work, "overlay.json")
	return file, os.WriteFile(file, encoded, 0o600)
}

type rewriter struct {
	*source
	sample []*mutant
	guards map[ast.Node][]int // the numbers of each node's mutants, innermost first
}

// code returns the text of a node, with the guards of the mutants in it.
func (r rewriter) code(node ast.Node) string {
	if node == nil {
		return ""
	}
	var text strings.Builder
	done := node.Pos()
	ast.Inspect(node, func(inner ast.Node) bool {
		if inner == node || r.guards[inner] == nil {
			return true
		}
		text.WriteString(r.between(done, inner.Pos()))
		text.WriteString(r.code(inner))
		done = inner.End()
		return false
	})
	code := text.String() + r.between(done, node.End())
	for _, id := range r.guards[node] {
		m := r.sample[id]
		code = strings.NewReplacer("$id", strconv.Itoa(id), "$node", code, "$x", r.code(m.x), "$y", r.code(m.y)).Replace(m.guarded)
	}
	return code
}
