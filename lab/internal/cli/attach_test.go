package cli

import "testing"

func TestAReadOnlyPodmanContainerIsRecognized(t *testing.T) {
	marks := containerMarks
	t.Cleanup(func() { containerMarks = marks })
	containerMarks = nil
	// Flatpak sets the variable too, but shares the machine's network.
	for value, want := range map[string]bool{"podman": true, "flatpak": false, "": false} {
		t.Setenv("container", value)
		if got := inContainer(); got != want {
			t.Errorf("with container=%s, the lab is in a container: %v", value, got)
		}
	}
}
