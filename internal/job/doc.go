// Package job wraps Windows job objects, which take the place of Unix process groups and their signals. The package is empty
// on other systems.
package job
