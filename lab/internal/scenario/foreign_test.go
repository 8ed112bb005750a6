package scenario

import (
	"fmt"
	"strings"
	"testing"
)

// TestForeign wants a file refused that needs what peers of another system do not tell, with the line.
func TestForeign(t *testing.T) {
	for _, test := range []struct{ step, expect, want string }{
		{"sleep: 1s", "lost: 0", ""},
		{"kill: any", "delivered: {within: 5s}", ""},
		{"wait: delivered", "duplicated: 0", ""},
		{"wait: meshed", "lost: 0", "f.yaml:6: wait needs to know links"},
		{"kill: root", "lost: 0", "f.yaml:6: kill needs to know the root"},
		{"partition: [[root], [1, 2]]", "lost: 0", "f.yaml:6: partition needs to know the root"},
		{"send: {from: root}", "lost: 0", "f.yaml:6: send needs to know the root"},
		{"restart: {peers: all, rolling: true}", "lost: 0", "f.yaml:6: restart needs to know links"},
		{"scale: {to: 9, unreachable: true}", "lost: 0", "f.yaml:6: scale needs to know slots"},
		{"kill: 1", "meshed: {within: 5s}", "f.yaml:8: meshed needs to know links"},
		{"sleep: 1s", "rmr: {at-most: 0.1}", "f.yaml:8: rmr needs to know duplicate copies"},
		{"sleep: 1s", "traced: {at-least: 100%}", "f.yaml:8: traced needs to know traces"},
	} {
		sc, err := Parse("f.yaml", []byte(fmt.Sprintf("name: x\npeers: 3\nsteps:\n  - send: {rate: 1/s}\n  - sleep: 1s\n  - %s\nexpect:\n  - %s\n", test.step, test.expect)))
		if err != nil {
			t.Fatal(err)
		}
		if err := sc.foreign(); (err == nil) != (test.want == "") || err != nil && !strings.HasPrefix(err.Error(), test.want) {
			t.Errorf("%s, %s: %v", test.step, test.expect, err)
		}
	}
}
