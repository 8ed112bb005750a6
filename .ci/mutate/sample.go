package main

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
)

// draw picks count mutants uniformly at random, and keeps their order. If the list only is not empty, it picks among the
// mutants that match the names in that list.
func draw(all []*mutant, seed uint64, count int, only []string) ([]*mutant, error) {
	for _, name := range only {
		if !slices.ContainsFunc(all, func(m *mutant) bool { return m.within(name) }) {
			return nil, fmt.Errorf("%s has no mutant: name one of %s, a file in them, or a mutant", name, strings.Join(measured, ", "))
		}
	}
	candidates := slices.DeleteFunc(slices.Clone(all), func(m *mutant) bool {
		return len(only) > 0 && !slices.ContainsFunc(only, m.within)
	})
	picked := rand.New(rand.NewPCG(seed, 0)).Perm(len(candidates))
	picked = picked[:min(count, len(picked))]
	slices.Sort(picked)
	var sample []*mutant
	for _, i := range picked {
		sample = append(sample, candidates[i])
	}
	return sample, nil
}

// within reports whether name identifies the mutant, or its line, file or folder.
func (m *mutant) within(name string) bool {
	name = strings.TrimSuffix(name, "/")
	return m.name == name || strings.HasPrefix(m.name, name+":") || strings.HasPrefix(m.name, name+"/")
}
