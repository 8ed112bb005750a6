package main

import (
	"fmt"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// shrinkFor limits the shrinking of one input. The fuzzer also shrinks each input that reaches new code, so its default of a
// minute could use up a target's time.
const shrinkFor = time.Second

var (
	declaration  = regexp.MustCompile(`(?m)^func (Fuzz\w*)\(\w+ \*testing\.F\)`)
	inputCount   = regexp.MustCompile(`(?s).*execs: (\d+)`)
	failingInput = regexp.MustCompile(`Failing input written to (\S+)`)
	// Go's fuzzer sometimes reports the end of its own time as a failure.
	onlyTimeUp = regexp.MustCompile(`--- FAIL: \S+ \(\S+\)\s+context deadline exceeded\s+FAIL\s*$`)
)

// target is a fuzz target. Its folder is relative to the module's root.
type target struct{ folder, name string }

func (t target) String() string { return t.folder + "/" + t.name }

// findTargets lists the chosen fuzz targets of the module, package by package.
func findTargets(chosen *regexp.Regexp) (targets []target, err error) {
	const eachFile = `{{slice $.Dir (len $.Module.Dir)}}/{{.}} {{end}}`
	files, err := goCommand("list", "-f", "{{range .TestGoFiles}}"+eachFile+"{{range .XTestGoFiles}}"+eachFile, "./...")
	if err != nil {
		return nil, err
	}
	for file := range strings.FieldsSeq(files) {
		text, err := os.ReadFile("." + file)
		if err != nil {
			return nil, err
		}
		for _, match := range declaration.FindAllSubmatch(text, -1) {
			t := target{filepath.Dir("." + file), string(match[1])}
			if chosen.MatchString(t.String()) {
				targets = append(targets, t)
			}
		}
	}
	return targets, nil
}

// fuzzer runs fuzz targets one after another, each on all processors.
type fuzzer struct {
	keep   string // the folder for the finds
	corpus string // the folder in which `go test -fuzz` also keeps the inputs that reach new code

	targets, failed, inputs int
}

func (f *fuzzer) run(targets []target, total time.Duration) error {
	cache, err := goCommand("env", "GOCACHE")
	if err != nil {
		return err
	}
	f.corpus = filepath.Join(cache, "fuzz", "hearsay")
	work, err := os.MkdirTemp("", "hearsay-explore-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(work) }()
	binary := filepath.Join(work, "fuzz.test")
	each := max(total/time.Duration(len(targets)), time.Second).Round(time.Millisecond)
	log.Printf("each fuzz target is compiled, which can take minutes, and then runs for %v", each)
	for i, t := range targets {
		if i == 0 || t.folder != targets[i-1].folder {
			// Only our own packages guide the fuzzer. `go test -fuzz` would compile every dependency once more.
			_, err := goCommand("test", "-c", "-vet=off", "-ldflags=-w", "-gcflags=hearsay/...=-d=libfuzzer", "-o", binary, "./"+t.folder)
			if err != nil {
				return err
			}
		}
		if err := f.fuzz(binary, t, each); err != nil {
			return err
		}
	}
	return nil
}

func (f *fuzzer) fuzz(binary string, t target, limit time.Duration) error {
	command := exec.Command(binary, "-test.run=^$", "-test.fuzz=^"+t.name+"$", "-test.fuzztime="+limit.String(),
		"-test.fuzzminimizetime="+shrinkFor.String(), "-test.fuzzcachedir="+filepath.Join(f.corpus, t.folder))
	command.Dir = t.folder
	output, err := command.CombinedOutput()
	if command.ProcessState == nil {
		return err
	}
	inputs := 0
	if match := inputCount.FindSubmatch(output); match != nil {
		inputs, _ = strconv.Atoi(string(match[1])) // it has only digits
	}
	f.targets++
	f.inputs += inputs
	if err == nil || onlyTimeUp.Match(output) {
		log.Printf("%9d inputs pass %s", inputs, t)
		return nil
	}
	f.failed++
	log.Printf("FOUND by %s:\n%s", t, output)
	return f.keepFind(t, output)
}

// keepFind saves a target's output, and copies its failing input. The original stays in the package, where `go test` runs it.
func (f *fuzzer) keepFind(t target, output []byte) error {
	folder := filepath.Join(f.keep, t.folder, "testdata", "fuzz", t.name)
	if err := os.MkdirAll(folder, 0o755); err != nil {
		return err
	}
	if err := os.WriteFile(folder+".log", output, 0o644); err != nil {
		return err
	}
	match := failingInput.FindSubmatch(output)
	if match == nil { // an input of the seed corpus has failed
		return nil
	}
	file := filepath.Join(t.folder, string(match[1]))
	input, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(f.keep, file), input, 0o644)
}

func goCommand(args ...string) (string, error) {
	command := exec.Command("go", args...)
	command.Stderr = os.Stderr
	output, err := command.Output()
	if err != nil {
		return "", fmt.Errorf("go %s: %w", strings.Join(args, " "), err)
	}
	return strings.TrimSpace(string(output)), nil
}
