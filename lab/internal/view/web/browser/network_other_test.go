//go:build !linux

package browser

// isolate does nothing: only Linux has network namespaces.
func isolate() {}
