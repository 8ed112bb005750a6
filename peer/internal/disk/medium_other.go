//go:build !linux

package disk

import "hearsay/peer/internal/doctor"

// Mounts are looked at on Linux only.

func mediumOf(string) doctor.Medium { return doctor.OnDisk }

func unmountedAbove(string) string { return "" }
