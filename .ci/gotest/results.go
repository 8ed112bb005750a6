package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strings"
)

type testID struct {
	Package string
	Test    string
}

func (id testID) String() string { return id.Package + "." + id.Test }

// top returns the top-level test of a subtest.
func (id testID) top() testID {
	id.Test, _, _ = strings.Cut(id.Test, "/")
	return id
}

// A result says whether a test ran in one pass.
type result struct {
	testID
	Seconds float64
	Skipped string `json:",omitempty"` // the reason; empty if the test ran
}

// save appends results to a file in one write, since passes run concurrently.
func save(path string, results []result) error {
	var lines bytes.Buffer
	for _, r := range results {
		if err := json.NewEncoder(&lines).Encode(r); err != nil {
			return err
		}
	}
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o644)
	if err != nil {
		return err
	}
	_, err = file.Write(lines.Bytes())
	return errors.Join(err, file.Close())
}

func load(path string) ([]result, error) {
	lines, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	var results []result
	for line := range bytes.Lines(lines) {
		var r result
		if err := json.Unmarshal(line, &r); err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
		results = append(results, r)
	}
	return results, nil
}
