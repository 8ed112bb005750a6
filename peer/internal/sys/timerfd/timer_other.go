//go:build !linux

package timerfd

import (
	"errors"
	"time"
)

// Timer exists only on Linux.
type Timer struct{}

// Open fails on this system.
func Open() (*Timer, error) { return nil, errors.ErrUnsupported }

func (*Timer) Set(time.Duration) error { return errors.ErrUnsupported }
func (*Timer) Run(func())              {}
func (*Timer) Close()                  {}
