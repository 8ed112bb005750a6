// Package quickio reads and writes a TCP connection with fewer thread wake-ups than package net
// causes. The connections between peers and the MQTT server use it. An [Underlay] does the same
// beneath TLS. For other kinds of connection, and on unsupported systems, reads fall back to the
// connection's own Read, and the caller must do the writing itself.
package quickio
