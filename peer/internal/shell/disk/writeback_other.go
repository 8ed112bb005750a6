//go:build !linux

package disk

import "os"

// startWriteback does nothing on this system. The next sync writes all data.
func startWriteback(*os.File, int64, int64) error { return nil }
