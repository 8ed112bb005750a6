// Package timerfd is a timer of the Linux kernel, for a deadline that is usually postponed.
//
// A timer of Go's runtime wakes two threads at its old time, even after it was reset to a later one.
// Each message postpones a peer's next deadline, so those wake-ups would cost as much as the message.
package timerfd
