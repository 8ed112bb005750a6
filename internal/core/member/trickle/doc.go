// Package trickle paces what a peer says to all others: the Trickle algorithm, RFC 6206. News spreads at once, and a network
// at rest is nearly quiet, however many peers it has.
//
// It is pure: the caller passes in the time and the source of randomness. It has no frames: the caller decides what to
// transmit, and what counts as consistent. Words in quotation marks are the RFC's.
//
// # State
//
// A [Timer] has an interval of length I, a time t in it, and a counter c.
//
// # Rules
//
//   - An interval begins with c at zero, and t at a random point in its second half. The first has length Imin.
//   - Each consistent transmission that is heard adds one to c.
//   - At t the peer transmits if c is less than K, or K is zero.
//   - When an interval ends, the next is twice as long, up to Imax. Intervals that a paused process missed are left out.
//   - News begins an interval of length Imin, unless I is Imin already.
//
// # Invariants
//
// I is between Imin and Imax, and a peer transmits at most once in an interval.
package trickle
