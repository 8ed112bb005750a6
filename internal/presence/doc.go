// Package presence is one peer's view of who is online. It is pure: the node and the simulator hand it the time and the
// messages, and publish what it returns.
//
// A token is a name with some data, which a running program holds at a peer. A peer with tokens is a holder. Its tokens are a
// list, whose number rises with each change. All messages are transient, and have the topic [Topic]:
//
//	beat NUMBER              the holder is alive, and this is the number of its list
//	change NUMBER            entries that turn list NUMBER-1 into list NUMBER
//	list NUMBER PART PARTS   the entries of a part of the list; parts count from 1
//	ask                      a line with the origin of each holder that is to repeat its list
//	call                     every holder is to beat now
//
// An entry is "hold SERIAL LENGTH NAME", a line end and the data; or "release SERIAL" and a line end.
//
// A holder's message lives for three of its periods, and the holder is present while one of them lives. So a message that was
// held up proves only what it did when it was sent, and no clocks need to agree.
//
// A peer without tokens sends nothing, unless a reader wants its view. It keeps the lists that it overhears.
package presence
