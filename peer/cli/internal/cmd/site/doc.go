// Package site implements the commands that show the state of a site through a running peer:
// status, health, members, readers, wait and who. It also has announce, which registers the names
// that who lists.
package site
