//go:build !linux

package disk

import "hearsay/internal/core/doctor"

// Mounts are inspected only on Linux.

func mediumOf(string) doctor.Medium { return doctor.OnDisk }

func unmountedAbove(string) string { return "" }
