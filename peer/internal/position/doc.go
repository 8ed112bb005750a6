// Package position turns a reader's position into its text, and back. It is pure, and knows nothing of logs or readers:
// package journal keeps a position up to date, and package loss decides what it means at another peer.
//
// The text is opaque to users, and safe in a URL and an HTTP header. Programs store it for years, and take it from one release
// to another, so every release must read what every other one writes.
//
// # The text
//
// It is unpadded URL-safe base64 of:
//
//	form      one byte, always 1
//	since     varint, Unix milliseconds
//	made      varint, Unix milliseconds
//	marks     up to 512 times: 8 bytes of publisher, and a uvarint number from 1
//	checksum  CRC-32 of all before it
//
// # The trailer
//
// Form 1 has no room for further fields, and release 0.2 refuses any other form. So these fields travel as marks, behind the
// true ones:
//
//	clock     8 bytes
//	flags     uvarint: 1 is Gap, 2 is Crowded
//	missed    uvarint
//	times     ClockZero, ReportFrom and Complete: varints, milliseconds after since
//	groups    pairs of a count of marks and a time at which the newest of them was published
//
// The trailer is cut into pieces of eight bytes, and each is written as a mark with the number 1. A last mark, the seal, has a
// tag, a checksum and the number of pieces. A peer that knows no trailer takes all these for publishers that it never meets.
// When that peer writes the position again, the seal no longer fits, and they stay ordinary marks.
//
// # What the text does not keep
//
// Times are cut to milliseconds. The time of a mark comes back later than it was, and never earlier: as the time of its group,
// or as Made if the position has too few marks for groups.
package position
