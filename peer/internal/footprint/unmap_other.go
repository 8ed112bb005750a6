//go:build !linux

package footprint

// UnmapProgram does nothing on this system.
func UnmapProgram() error { return nil }
