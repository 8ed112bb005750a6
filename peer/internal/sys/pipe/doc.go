// Package pipe lets a goroutine wait for an inherited pipe as it does for a socket. It also tells
// a writer how much of its output is unread.
//
// Standard input is in blocking mode, so a read keeps its thread. The Go runtime then wakes another
// thread for the remaining goroutines, and keeps checking on the blocked one. When lines arrive one
// by one, that costs about as much as sending them.
package pipe
