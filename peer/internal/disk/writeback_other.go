//go:build !linux

package disk

import "os"

// startWriteback leaves all the work to the sync.
func startWriteback(*os.File, int64, int64) error { return nil }
