// Package scenarios has the scenarios that ship with the lab. The page shows each as a lesson.
package scenarios

import "embed"

// Files are the scenario files. Those in the folder sim run only on the simulator.
//
//go:embed *.yaml sim/*.yaml
var Files embed.FS

// Exercises are the scenarios for a user's own node, with the challenges. They are no lessons.
//
//go:embed exercises/*.yaml
var Exercises embed.FS
