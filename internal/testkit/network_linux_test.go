package testkit

import (
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

func TestAnIsolatedTestSeesNoInterfaceThatIsUp(t *testing.T) {
	if !Isolate(t) {
		return
	}
	interfaces, err := net.Interfaces()
	if err != nil {
		t.Fatal(err)
	}
	for _, each := range interfaces {
		if each.Flags&net.FlagUp != 0 {
			t.Errorf("%s is up", each.Name)
		}
	}
}

func TestANamespaceWithoutCapabilitiesSkipsTheTest(t *testing.T) {
	tools := t.TempDir()
	if err := os.WriteFile(filepath.Join(tools, "ip"), []byte("#!/bin/sh\necho Operation not permitted; exit 2\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command("/proc/self/exe", "-test.v", "-test.run=^TestAnIsolatedTest")
	cmd.Env = []string{"PATH=" + tools}
	out, err := cmd.CombinedOutput()
	if err != nil || SkipReason(string(out)) != Namespaces.String() {
		t.Errorf("want a skip that names the remedy, got %v:\n%s", err, out)
	}
}
