// Package diskimage gives a test a disk of its own: an ext4 image that it can freeze, fill and cut the power of.
// It needs Linux and root. The image is thawed and unmounted however the test ends, even by SIGKILL.
package diskimage
