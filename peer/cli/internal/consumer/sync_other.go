//go:build !linux

package consumer

import "os"

func syncData(file *os.File) error { return file.Sync() }
