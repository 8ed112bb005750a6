package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/fstest"
	"time"
)

const program = `package main

type planter struct{}

func (planter) On() bool { return false }

var planted planter

func between(x int) bool { return x >= 2 && x < 5-1 }

func main() {
	var n uint64
	for i := 0; i != 5 && i != -1; i++ {
		if between(i) {
			n += 1<<i - 1
		}
		if planted.On() {
			n = 0
		}
	}
	print(n)
}
`

// Each guard does what its mutant's description says, also beside all the others, and does nothing while it is off.
func TestEachMutantMakesItsChange(t *testing.T) {
	want := map[string]string{
		"9:37:boundary": "7", "9:37:negate": "1", "9:47:boundary": "25", "9:47:negate": "15", "9:42:logic": "26", "9:35:flip": "16",
		"13:16:negate": "0", "13:26:negate": "0", "13:21:logic": "endless", "13:34:step": "0", "13:33:drop": "endless",
		"14:6:true": "26", "14:6:false": "0", "15:14:sign": "14", "15:6:sign": "18446744073709551606", "15:4:drop": "0",
		"5:35:flip": "0", "21:2:drop": "",
	}
	work := t.TempDir()
	t.Chdir(t.TempDir())
	for name, text := range map[string]string{"go.mod": "module hearsay\ngo 1.26\n", "p/p.go": program} {
		if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	all, err := findMutants([]string{"p"})
	if err != nil || len(all) != len(want) {
		t.Fatalf("%d mutants, want %d: %v", len(all), len(want), err)
	}
	overlay, err := writeOverlay(work, all)
	if err != nil {
		t.Fatal(err)
	}
	p := &probe{command: []string{filepath.Join(work, "p")}}
	if _, err := goCommand("build", "-overlay", overlay, "-o", p.command[0], "./p"); err != nil {
		t.Fatal(err)
	}
	if err := p.baseline(); err != nil || len(p.reached) != len(all) {
		t.Fatalf("the baseline reaches %v: %v", p.reached, err)
	}
	if got, _ := exec.Command(p.command[0]).CombinedOutput(); !strings.HasSuffix(string(got), "\n10") {
		t.Errorf("without a mutant it prints %s", got)
	}
	for id, m := range all {
		result, got, _, err := p.run(strconv.Itoa(id), time.Second)
		if result == capped {
			got = "endless"
		}
		if want, ok := want[strings.TrimPrefix(m.name, "p/p.go:")]; err != nil || !ok || got != want {
			t.Errorf("%s, %s: %q, want %q: %v", m.name, m.change, got, want, err)
		}
	}
}

func TestAPackageIsTriedAgainstTheSurvivorsInItselfAndInItsImports(t *testing.T) {
	t.Chdir(t.TempDir())
	files := fstest.MapFS{
		"go.mod":       {Data: []byte("module hearsay\ngo 1.26\n")},
		"low/low.go":   {Data: []byte("package low\nfunc Sum(a, b, c int) int { return a + b + c }\n")},
		"high/high.go": {Data: []byte("package high\nimport \"hearsay/low\"\nfunc Less(a int) int { return low.Sum(a, a, a) - a }\n")},
	}
	if err := os.CopyFS(".", files); err != nil {
		t.Fatal(err)
	}
	all, err := findMutants([]string{"low", "high"})
	if err != nil || len(all) != 3 {
		t.Fatalf("%d mutants, want 3: %v", len(all), err)
	}
	tried := &trial{sample: all, verdicts: []verdict{caughtByTest, survived, unreached}}
	for pkg, want := range map[string][]int{"./low": {1}, "./high": {1, 2}} {
		if got, err := tried.survivorsIn(pkg); err != nil || !slices.Equal(got, want) {
			t.Errorf("%s is tried against the mutants %v, want %v: %v", pkg, got, want, err)
		}
	}
}

func TestOnlyAMutantThatFailsAloneIsCaught(t *testing.T) {
	// Mutants 0 and 1 fail together. Mutant 3 fails unless 2, which is in the same file, hides it.
	p := &probe{
		command: []string{"sh", "-c", `case $MUTANT in *"2 3"*) ;; *3* | "0 1"*) exit 1 ;; esac`},
		reached: map[int]bool{0: true, 1: true, 2: true, 3: true},
	}
	tried := &trial{verdicts: make([]verdict, 5)}
	for range tried.verdicts {
		tried.sample = append(tried.sample, &mutant{source: new(source)})
	}
	tried.sample[3].source = tried.sample[2].source
	err := tried.judge([]int{0, 1, 2, 3, 4}, []*probe{p}, 1, caughtByTest)
	if want := []verdict{survived, survived, survived, caughtByTest, unreached}; err != nil || !slices.Equal(tried.verdicts, want) {
		t.Errorf("the verdicts are %v, want %v: %v", tried.verdicts, want, err)
	}
}

func TestANewLineReplacesAtMostOneMutantOfASample(t *testing.T) {
	all := make([]*mutant, 100)
	for i := range all {
		all[i] = &mutant{name: "p/p.go:" + strconv.Itoa(i), change: strconv.Itoa(i)}
	}
	before, _ := draw(all[1:], 1, 10, nil, nil)
	for i, m := range all {
		m.name = "p/p.go:" + strconv.Itoa(i+1)
	}
	after, _ := draw(all, 1, 10, nil, nil)
	if added := slices.DeleteFunc(after, func(m *mutant) bool { return slices.Contains(before, m) }); len(added) > 1 {
		t.Errorf("%d of 10 mutants are new", len(added))
	}
}

func TestASampleFollowsFromItsSeed(t *testing.T) {
	var all []*mutant
	for line := range 100 {
		all = append(all, &mutant{name: "p/p.go:" + strconv.Itoa(line) + ":1:drop"})
	}
	first, _ := draw(all, 1, 10, nil, nil)
	again, _ := draw(all, 1, 10, []string{"p"}, nil)
	other, _ := draw(all, 2, 10, nil, nil)
	if len(first) != 10 || !slices.Equal(first, again) || slices.Equal(first, other) {
		t.Errorf("seed 1 draws %v and %v, and seed 2 %v", first, again, other)
	}
	if one, _ := draw(all, 1, 10, []string{"p/p.go:7"}, nil); len(one) != 1 || one[0] != all[7] {
		t.Errorf("line 7 has %v", one)
	}
	if _, err := draw(all, 1, 10, []string{"q"}, nil); err == nil {
		t.Error("an unknown folder is no error")
	}
}

func TestOnlyAndExceptDivideTheMutants(t *testing.T) {
	all := []*mutant{{name: "log/a.go:1:1:drop"}, {name: "logic/a.go:1:1:drop"}, {name: "wire/a.go:1:1:drop"}}
	names := []string{"log"}
	if got, err := draw(all, 1, 10, names, nil); err != nil || !slices.Equal(got, all[:1]) {
		t.Errorf("only log draws %v: %v", got, err)
	}
	if got, err := draw(all, 1, 10, nil, names); err != nil || !slices.Equal(got, all[1:]) {
		t.Errorf("all except log draws %v: %v", got, err)
	}
	if _, err := draw(all, 1, 10, names, names); err == nil {
		t.Error("an empty sample is no error")
	}
	if _, err := draw(all, 1, 10, nil, []string{"moved"}); err == nil {
		t.Error("an unknown folder in except is no error")
	}
}
