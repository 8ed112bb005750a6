package cli

import "hearsay/lab/internal/fleet"

// helloTopic begins with $, so the filter # does not match it.
const helloTopic = "$lab/hello"

// helloPost returns the message that the lab of compose.yaml sends, so that Jaeger has a message's
// trace from the start. It is hidden, so readers without a filter do not get it. It is
// transient, so it leaves nothing in a data folder, and moves no reader's position.
func helloPost() fleet.Post {
	return fleet.Post{Topic: helloTopic, Text: []byte("hello from the lab"), Hidden: true, Transient: true}
}
