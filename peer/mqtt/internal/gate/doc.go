// Package gate is how an MQTT server and a bridge use their node. A [Gate] publishes messages of any size, dates retained
// messages, and reads the node's table. The package also has what both ends of a bridge do, of which one is a server and one a bridge.
//
//	write.go               the Gate, and plain writes
//	retain.go, parts.go    retained messages, and payloads that are too large for one message
//	letter.go              dead letters
//	site.go                the names of this site
//	cross.go, ingress.go   messages that leave a site, and messages that enter one
//	replies.go             replies that return to the site of their request
//	outdated.go            repairing a bridged value that an older one has replaced
//	warning.go             warnings about a bridge that stay in the status for some time
//
// The comment of package mqtt defines the terms, and has the rules for retained messages.
package gate
