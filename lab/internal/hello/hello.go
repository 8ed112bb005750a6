// Package hello defines the message that the lab of compose.yaml sends, so that Jaeger has a
// message's trace from the start.
package hello

import "hearsay/lab/internal/fleet"

// Topic begins with $, so the filter # does not match it.
const Topic = "$lab/hello"

// Post returns the message. It is hidden, so readers without a filter do not get it. It is
// transient, so it leaves nothing in a data folder, and moves no reader's position.
func Post() fleet.Post {
	return fleet.Post{Topic: Topic, Text: []byte("hello from the lab"), Hidden: true, Transient: true}
}
