// Package bridge connects a mesh to another site, or to any MQTT 5 broker. Package mqtt offers it to users, and needs only
// [Config], [Start], [DialTCP] and [Bridge.Close]. The bridge knows nothing of the MQTT server. What both need is in package gate.
//
// The pure package bridging makes the decisions, and the comment of package mqtt defines the terms.
//
//	config.go, name.go          the settings, and the far end to which the bridge's position belongs
//	run.go                      standing by, taking over, and reconnecting
//	dial.go, diagnosis.go       reaching the far end, and explaining a failure
//	proxy.go, websocket.go      the tunnel through a proxy, and wss://
//	connection.go               one connection
//	out.go, answers.go          sending messages, and handling their acknowledgements
//	in.go, session.go           receiving messages, and the session at the far end
//	letters.go                  dead letters
//	late.go                     repairing a value that an older one has replaced at a foreign broker
//	clones.go                   warning that a clone of a data folder has received a site's events
//	report.go, stuck.go         the status and the log
package bridge
