// Package presence maintains one peer's view of who is online. The package is pure: the node or the simulator passes it the
// time and the received messages, and publishes the messages that it returns.
//
// A token is a name with some data, which a running program holds at a peer. A peer that has tokens is a holder. A holder's
// tokens form a list, whose version number increases with each change. All messages are transient, and have the topic [Topic]:
//
//	beat NUMBER              a heartbeat: the holder is alive, and its list has the version NUMBER
//	change NUMBER            entries that turn list NUMBER-1 into list NUMBER
//	list NUMBER PART PARTS   the entries of a part of the list; parts count from 1
//	ask                      requests lists again; one line follows with the origin of each holder in question
//	call                     requests an immediate heartbeat from every holder
//
// An entry has one of two forms: "hold SERIAL LENGTH NAME", a newline and the data; or "release SERIAL" and a newline.
//
// A holder's message has a time to live of three heartbeat periods. The holder counts as online until all its messages have
// expired. So a delayed message does not extend the holder's presence, and clocks need not agree.
//
// A peer without tokens sends nothing, unless a reader wants its view. It still stores the lists that it happens to receive.
package presence
