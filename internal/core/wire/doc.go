// Package wire is what peers say to each other: frames on a TCP connection, and announcements by UDP.
//
// It is pure: it turns bytes into values and back, and knows no sockets, clock, goroutines or logger. Everything but
// the body of a message is printable ASCII, so that a person can read it in the output of tcpdump -A.
//
// # Frames
//
// A frame is one line: words of printable ASCII, with one space between, ended by \n. A MSG's line is followed by its
// body, of the length that the line gives, and one \n. The body may hold any bytes.
//
//	HELLO   VERSION SELF UPTIME PURPOSE CONTEXT
//	WELCOME
//	REFER   REASON {CANDIDATE}
//	CLOSE   REASON
//	PING    NONCE SLOTS
//	PONG    NONCE
//	ROOT    ID SEQ HOPS
//	SHUFFLE {CANDIDATE}
//	SHUFFLEREPLY {CANDIDATE}
//	ORIGIN  NUMBER ORIGIN NAME
//	MSG     TIME HOPS SPAN NUMBER SEQ CONTEXT LENGTH \n BODY
//	IHAVE   {MARK}
//	GRAFT   {MARK}
//	FOLLOW
//	PRUNE
//	GAP     TIME MARK
//	SKIP    TIME MARK
//	CLOCK   TIME
//	HOLD    HOPS
//	FLOOR   TIME MARK
//	HISTORY {MARK}
//	OLD     TIME
//	MORE    FLAG
//	DONE    FLAG
//	SUMS    LENGTH \n BODY
//	VALUE   CONTEXT LENGTH \n BODY
//	SYNCED  END
//	LANE    FLAG
//
// An announcement is one such line without the \n, of at most 512 bytes, to the multicast group 239.255.77.77:49152:
//
//	HEARSAY VERSION SELF STATE CONTEXT
//
// In a mesh with a key, the same frames travel inside TLS, and an announcement has a second line: see package keys.
//
// The words, where {X} is a list of 0 to 6 candidates, or of 0 to 40 marks:
//
//	SELF       ID NAME PORT SLOTS ROOT
//	SLOTS      OUT/LINKS IN/SERVE, each 0 to 255: links opened of those wanted, and served of those offered. A PING from
//	           a peer that is about to stop has 0/0 0/0
//	ROOT       ID SEQ of its newest beacon, or - 0 while the sender knows none
//	CANDIDATE  ID NAME ADDRESS FREE: a peer to dial, and its free slots, 0 to 255
//	ADDRESS    ip:port or [ip]:port, no zone, not unspecified, not multicast, port from 1
//	NUMBER     0 to 9999: what the sender of a frame calls an origin, once ORIGIN has said so on this link
//	MARK       NUMBER.SEQ: all messages of an origin up to this one
//	ID         32 digits of lower-case hex
//	ORIGIN     ID.EPOCH, EPOCH being 1 to 16 digits of lower-case hex
//	SPAN       16 digits of lower-case hex, or - for none
//	CONTEXT    a traceparent of 55 characters (version 00, flags 00 or 01), or - for none. For a message that
//	           peers do not trace, see [UntracedContext]
//	NAME       1 to 63 characters, and not - alone
//	PORT       49152 to 65535
//	VERSION    0 to 65535
//	UPTIME     milliseconds, 0 to 999999999999
//	TIME       milliseconds by the sender's own clock, which CLOCK tells; 0 to 999999999999
//	SEQ        0 to 2^63-1; in a MSG from 1
//	NONCE      0 to 2^64-1
//	HOPS       0 to 9999. MSG: links travelled, from 1. ROOT: links to the root, or 9999 if the sender knows no way.
//	           HOLD: links that it has yet to go, or 0: it is over
//	FLAG       0 or 1
//	LENGTH     0 to 65536; in a VALUE to 65920. The body of a SUMS is empty, or 256 digests of 16 hex digits
//	END        0: ask for more. 1: that was all. 2: and the table was complete
//	PURPOSE    link, urgent, bridge, probe or verify. Before WELCOME, verify marks a slot beyond the guests' share
//	REASON     a word such as full or goodbye; words.go lists them
//	STATE      seeking, leaving, or - for neither
//
// Numbers are decimal, without sign or leading zeros. So there is exactly one way to write a value, and what is
// accepted is written again byte for byte as it came.
//
// A line is at most 1024 bytes, its \n included. VERSION is the first word after HELLO and HEARSAY in every version. So
// a peer can refuse another version for that reason, whatever the rest of the line says.
//
// # A session
//
// The dialler (>) speaks first. The acceptor (<) answers with its own HELLO, which repeats the purpose, and then
// WELCOME, REFER or CLOSE. After REFER or CLOSE the connection ends. Here peer-1 gives peer-2 a link. Both say what
// they have, and peer-2, which has just started, asks for what it lacks, and for all that comes, since this link leads
// to the root. It gets what was published since it started, and then the history, of which peer-1 keeps one message.
// The message of peer-2 is traced, so it carries its publisher's context and this hop's span; those of peer-1 are not.
// Then a neighbor of peer-2 cannot keep up for a moment, so peer-2 asks for less. Later peer-2 itself takes nothing for
// so long that peer-1 no longer keeps number 95. In the end peer-2 hears of a lower root, to which another link leads.
// Package plumtree says what the frames from ORIGIN to DONE mean. Of the notes (see [Note]), the session shows only the one
// with the capabilities, without which a peer is refused.
//
//	> HELLO 3 c4f5a58656eef5109dcec3ad077dec6c peer-2 49153 0/3 0/6 - 0 812 urgent 00-c8d04605312f8088cbedc0dcb63ac19a-3bf98798cae97950-01
//	< HELLO 3 0b7c9d2e51f04a68b3c7d2e9f0a1b2c3 peer-1 49152 2/3 1/6 0b7c9d2e51f04a68b3c7d2e9f0a1b2c3 17 35410 urgent 00-c8d04605312f8088cbedc0dcb63ac19a-6e1d0f2a9b8c7d55-01
//	< WELCOME
//	< ORIGIN 0 00000000000000000000000000000000.0 can,253,0
//	< ROOT 0b7c9d2e51f04a68b3c7d2e9f0a1b2c3 17 0
//	> ORIGIN 0 00000000000000000000000000000000.0 can,253,0
//	> IHAVE
//	< ORIGIN 0 0b7c9d2e51f04a68b3c7d2e9f0a1b2c3.18e1f3a9c55 peer-1
//	< IHAVE 0.94
//	< IHAVE
//	> ORIGIN 1 0b7c9d2e51f04a68b3c7d2e9f0a1b2c3.18e1f3a9c55 peer-1
//	> GRAFT 1.0
//	> FOLLOW
//	< DONE 1
//	< CLOCK 635410
//	< SKIP 611020 0.92
//	< MSG 634900 1 - 0 93 - 2
//	< hi
//	< MSG 635100 1 - 0 94 - 13
//	< good evening!
//	> HISTORY 1.92
//	> HISTORY
//	< GAP 601500 0.91
//	< OLD 601500
//	< MSG 611020 1 - 0 92 - 5
//	< early
//	< MORE 0
//	> DONE 1
//	> ORIGIN 0 c4f5a58656eef5109dcec3ad077dec6c.18e1f3aad02 peer-2
//	> CLOCK 600830
//	> MSG 600830 1 7a11c0ffee5eed01 0 1 00-5d4c3b2a190817263544536271809fae-1122334455667788-01 5
//	> hello
//	> HOLD 31
//	< GAP 640210 0.95
//	< MSG 702133 1 - 0 96 - 5
//	< again
//	< PING 41 3/3 2/6
//	> PONG 41
//	< ROOT 0b7c9d2e51f04a68b3c7d2e9f0a1b2c3 18 0
//	> ROOT 02d8e6f1a7b34c95800e1d2c3b4a5968 9 1
//	> PRUNE
//	> SHUFFLE 9f2c41d7a6b05e83c1f7029d4e8ab365 peer-3 172.18.0.5:49152 4
//	< SHUFFLEREPLY 51aa0c27be934d16807fe3b2c5d9a048 peer-4 [2001:db8::7]:49152 1
//	< REFER room 9f2c41d7a6b05e83c1f7029d4e8ab365 peer-3 172.18.0.5:49152 4
//
// This announcement had told peer-2 of peer-1, half a second before:
//
//	HEARSAY 3 0b7c9d2e51f04a68b3c7d2e9f0a1b2c3 peer-1 49152 2/3 1/6 0b7c9d2e51f04a68b3c7d2e9f0a1b2c3 16 - 00-9c8b7a695847362514031221304f5e6d-8877665544332211-00
package wire
