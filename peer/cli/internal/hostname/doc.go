// Package hostname finds the name by which people know this machine or container.
package hostname
