//go:build !linux

package disk

// overwritesInPlace returns false, because a sync on this system also writes the file's timestamps.
func overwritesInPlace(string) bool { return false }
