//go:build !linux

package pages

func collapse(uintptr) {}
