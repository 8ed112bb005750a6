//go:build !linux

package bridge

import "syscall"

// limitSilence does nothing, since only Linux has TCP_USER_TIMEOUT.
func limitSilence(string, string, syscall.RawConn) error { return nil }
