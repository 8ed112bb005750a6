//go:build linux

package main

import (
	"bufio"
	"strings"
	"testing"
)

func TestOnlyACompleteAndOrderedDeliveryPasses(t *testing.T) {
	for _, test := range []struct {
		name, printed string
		passes        bool
	}{
		{"complete", "01\n02\n03\n", true},
		{"with probes and prefixes", "a: probe\na: 01\na: 02\na: 03\n", true},
		{"lost", "01\n03\n", false},
		{"ended early", "01\n02\n", false},
		{"duplicated", "01\n01\n02\n03\n", false},
		{"reordered", "02\n01\n03\n", false},
		{"truncated", "01\n2\n03\n", false},
	} {
		f := flow{out: bufio.NewScanner(strings.NewReader(test.printed))}
		if err := f.expect([]byte("01\n02\n03\n")); (err == nil) != test.passes {
			t.Errorf("%s: the error is %v", test.name, err)
		}
	}
}
