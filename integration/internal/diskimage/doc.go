// Package diskimage gives a test its own disk, which is an ext4 image. The test can freeze the disk, fill it, and simulate a
// power failure. The package needs Linux and root. The image is thawed and unmounted however the test ends, even by SIGKILL.
package diskimage
