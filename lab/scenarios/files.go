// Package scenarios has the scenarios that ship with the lab. The page shows each as a lesson.
//
// It is not for users, and changes without notice. It is not internal only because Go embeds files from a package's own
// folder, and the manual runs these files by their paths.
package scenarios

import "embed"

// Files are the scenario files. Those in the folder sim run only on the simulator.
//
//go:embed *.yaml sim/*.yaml
var Files embed.FS

// Exercises holds the scenarios that test a user's own Maelstrom node, including the challenges. The web page does not
// show them as lessons.
//
//go:embed exercises/*.yaml
var Exercises embed.FS
