//go:build !linux && !darwin && !freebsd && !windows

package disk

func spaceOf(string) Space { return Space{} }
