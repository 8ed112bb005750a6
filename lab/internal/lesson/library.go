package lesson

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"hearsay/internal/quantity"
	"hearsay/lab/internal/scenario"
	"hearsay/lab/scenarios"
)

// maxKept is how many recordings are cached. Each takes up to 60 MB. The least recently used one is evicted, and is recorded
// again when it is needed.
const maxKept = 3

// ErrUnknown means that no scenario has the requested name.
var ErrUnknown = errors.New("there is no such scenario")

// Library provides the scenarios that ship with the lab, and the scenarios in a user's folder. It is safe for concurrent use.
type Library struct {
	folder    string
	recording chan struct{} // a semaphore that allows one recording at a time

	mu   sync.Mutex
	kept []recording // the cached recordings, most recently used last
}

type recording struct {
	source []byte // the scenario's text, so that an edited file is recorded again
	*Lesson
}

// Entry names a scenario.
type Entry struct {
	Scenario string `json:"scenario"` // its file's name, without .yaml
	Title    string `json:"title"`
	Place
}

// NewLibrary returns a library. Files in folder override shipped scenarios of the same name. The folder may be "".
func NewLibrary(folder string) *Library {
	return &Library{folder: folder, recording: make(chan struct{}, 1)}
}

// loaders maps each scenario name to a function that loads the scenario. Requested names are only looked up in this map, and
// are never used as file paths.
func (l *Library) loaders() (map[string]func() (*scenario.Scenario, error), error) {
	all := map[string]func() (*scenario.Scenario, error){}
	err := fs.WalkDir(scenarios.Files, ".", func(file string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		source, err := scenarios.Files.ReadFile(file)
		all[strings.TrimSuffix(path.Base(file), ".yaml")] = func() (*scenario.Scenario, error) { return scenario.Parse(file, source) }
		return err
	})
	if err != nil || l.folder == "" {
		return all, err
	}
	files, err := os.ReadDir(l.folder)
	if err != nil {
		return nil, fmt.Errorf("read the folder of --lessons: %w", err)
	}
	for _, file := range files {
		if name, ok := strings.CutSuffix(file.Name(), ".yaml"); ok && !file.IsDir() {
			all[name] = func() (*scenario.Scenario, error) { return scenario.Load(filepath.Join(l.folder, file.Name())) }
		}
	}
	return all, nil
}

// ShippedNames returns the sorted names of the scenarios that ship with the lab.
func ShippedNames() []string {
	all, _ := NewLibrary("").loaders() // reading embedded files cannot fail
	return slices.Sorted(maps.Keys(all))
}

// Shipped returns the scenario of that name that ships with the lab.
func Shipped(name string) (*scenario.Scenario, error) {
	all, err := NewLibrary("").loaders()
	if err != nil {
		return nil, err
	}
	if all[name] == nil {
		return nil, fmt.Errorf("no scenario %q ships with the lab", name)
	}
	return all[name]()
}

// List returns the scenarios, sorted by name. It includes invalid scenarios. Open reports their errors.
func (l *Library) List() ([]Entry, error) {
	all, err := l.loaders()
	var list []Entry
	for _, name := range slices.Sorted(maps.Keys(all)) {
		e := Entry{Scenario: name, Title: "(has mistakes)"}
		if sc, err := all[name](); err == nil {
			e.Title = sc.Name
			e.Place = place(name, sc)
		}
		list = append(list, e)
	}
	return list, err
}

// Open returns the recording of a scenario with the given seed. It records the scenario if the recording is not cached.
func (l *Library) Open(ctx context.Context, name string, seed uint64) (*Lesson, error) {
	all, err := l.loaders()
	if err != nil {
		return nil, err
	}
	if all[name] == nil {
		names := strings.Join(slices.Sorted(maps.Keys(all)), ", ")
		return nil, fmt.Errorf("%w: %s; choose one of %s, or name your own folder with lab up --lessons", ErrUnknown, quantity.Quote(name, 60), names)
	}
	sc, err := all[name]()
	if err != nil {
		return nil, err
	}
	if found := l.find(name, seed, sc.Source); found != nil {
		return found, nil
	}
	select {
	case l.recording <- struct{}{}:
		defer func() { <-l.recording }()
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
	if found := l.find(name, seed, sc.Source); found != nil {
		return found, nil // a concurrent request has just recorded it
	}
	made, err := record(ctx, name, sc, seed)
	if err != nil {
		return nil, err
	}
	made.Place = place(name, sc)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.kept = append(slices.Delete(l.kept, 0, max(0, len(l.kept)-maxKept+1)), recording{sc.Source, made})
	return made, nil
}

func (l *Library) find(name string, seed uint64, source []byte) *Lesson {
	l.mu.Lock()
	defer l.mu.Unlock()
	i := slices.IndexFunc(l.kept, func(r recording) bool { return r.Scenario == name && r.Seed == seed && bytes.Equal(r.source, source) })
	if i < 0 {
		return nil
	}
	found := l.kept[i]
	l.kept = append(slices.Delete(l.kept, i, i+1), found)
	return found.Lesson
}
