package main

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"hearsay/internal/testkit"
)

// unprivileged returns the tests that would have run as root.
func unprivileged(results []result) []testID {
	var tests []testID
	for _, r := range results {
		if need, ok := testkit.ParseNeed(r.Skipped); ok && need.Privilege() {
			tests = append(tests, r.testID)
		}
	}
	return tests
}

// skipsByReason returns the tests that their last pass skipped.
func skipsByReason(results []result) map[string][]testID {
	skips := map[string][]testID{}
	seen := map[testID]bool{}
	for _, r := range slices.Backward(results) {
		if !seen[r.testID] && r.Skipped != "" {
			skips[r.Skipped] = append(skips[r.Skipped], r.testID)
		}
		seen[r.testID] = true
	}
	return skips
}

// summary has a line for each reason that has a remedy.
func summary(results []result) string {
	var text strings.Builder
	skips := skipsByReason(results)
	for _, reason := range slices.Sorted(maps.Keys(skips)) {
		if _, isNeed := testkit.ParseNeed(reason); isNeed || reason == testkit.SlowReason {
			fmt.Fprintf(&text, "test: %3d SKIPPED: %s\n", len(skips[reason]), reason)
		}
	}
	return text.String()
}

// compare checks the reasons for skips against a set in the format of .ci/skips.
func compare(results []result, expected string) error {
	var problems []error
	skips := skipsByReason(results)
	for line := range strings.Lines(expected) {
		when, prefix, _ := strings.Cut(strings.TrimSpace(line), " ")
		if when == "" || when == "#" {
			continue
		}
		if prefix == "" || when != "always" && when != "sometimes" {
			return fmt.Errorf("the line %q must have `always` or `sometimes`, and then a reason", line)
		}
		before := len(skips)
		maps.DeleteFunc(skips, func(reason string, _ []testID) bool { return strings.HasPrefix(reason, prefix) })
		if when == "always" && len(skips) == before {
			problems = append(problems, fmt.Errorf("no test was skipped with the expected reason %q", prefix))
		}
	}
	for _, reason := range slices.Sorted(maps.Keys(skips)) {
		problems = append(problems, fmt.Errorf("the reason %q is not expected: %v", reason, skips[reason]))
	}
	return errors.Join(problems...)
}
