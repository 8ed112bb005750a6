package main

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// draw picks count mutants uniformly at random, and keeps their order. If the list only is not empty, it picks among the
// mutants that match the names in that list. It never picks one that matches a name in except.
func draw(all []*mutant, seed uint64, count int, only, except []string) ([]*mutant, error) {
	for _, name := range slices.Concat(only, except) {
		if !slices.ContainsFunc(all, func(m *mutant) bool { return m.within(name) }) {
			return nil, fmt.Errorf("%s has no mutant: name a folder or a file in %s, or a mutant", name, core)
		}
	}
	candidates := slices.DeleteFunc(slices.Clone(all), func(m *mutant) bool {
		included := len(only) == 0 || slices.ContainsFunc(only, m.within)
		return !included || slices.ContainsFunc(except, m.within)
	})
	if len(candidates) == 0 {
		return nil, errors.New("EXCEPT leaves no mutant to draw: name less in it, or more in ONLY")
	}
	if len(candidates) <= count {
		return candidates, nil
	}
	rank := ranks(candidates, seed)
	firstLeftOut := slices.Sorted(maps.Values(rank))[count]
	return slices.DeleteFunc(candidates, func(m *mutant) bool { return rank[m] >= firstLeftOut }), nil
}

// ranks gives each mutant a random number that depends on its file and its code, but not on its line. So a change to the code
// leaves the rest of a sample as it is, and the share of caught mutants does not jump.
func ranks(mutants []*mutant, seed uint64) map[*mutant]uint64 {
	rank := map[*mutant]uint64{}
	repeats := map[string]int{}
	for _, m := range mutants {
		file, _, _ := strings.Cut(m.name, ":")
		key := file + m.change
		repeats[key]++
		sum := sha256.Sum256(fmt.Appendln(nil, seed, key, repeats[key]))
		rank[m] = binary.BigEndian.Uint64(sum[:])
	}
	return rank
}

// within reports whether name identifies the mutant, or its line, file or folder.
func (m *mutant) within(name string) bool {
	name = strings.TrimSuffix(name, "/")
	return m.name == name || strings.HasPrefix(m.name, name+":") || strings.HasPrefix(m.name, name+"/")
}
