// Package secrets implements the commands keygen and passwd, which create the key of a mesh and the
// passwords of MQTT users.
package secrets
