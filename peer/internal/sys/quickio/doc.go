// Package quickio reads and writes a plain TCP connection with fewer wake-ups than package net needs. The node's links and the MQTT
// server use it. On other connections and systems, it reads as usual and leaves all writing to its caller.
package quickio
