//go:build !linux

package disk

import "os"

// SyncData syncs a file. Only on Linux does it leave out the timestamps.
func SyncData(file *os.File) error { return file.Sync() }
