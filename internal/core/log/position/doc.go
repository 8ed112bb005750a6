// Package position encodes a reader's position as text, and decodes it. A position is the offset from which a reader resumes.
// It contains one high-water mark, or "mark", per publisher. The package is pure, and knows nothing about logs or readers.
// Package journal keeps a position up to date, and package loss interprets it at another peer.
//
// The text is opaque to users, and safe in a URL and an HTTP header. Programs store it for years and across upgrades, so every
// release must be able to read the text of every other release.
//
// # The text
//
// The text is the unpadded URL-safe base64 encoding of:
//
//	form      one byte, always 1
//	since     varint, Unix milliseconds
//	made      varint, Unix milliseconds
//	marks     up to 512 times: 8 bytes of publisher, and a uvarint number from 1
//	checksum  CRC-32 of all before it
//
// # The trailer
//
// Form 1 has no room for more fields, and release 0.2 rejects any other form. So the following fields are encoded as extra
// marks after the real marks:
//
//	clock     8 bytes
//	flags     uvarint: 1 is Gap, 2 is Crowded, and the higher bits are NextOutage
//	missed    uvarint
//	times     ClockZero, ReportFrom and Complete: varints, milliseconds after since
//	groups    pairs of a count of marks and a time at which the newest of them was published
//	extension only if the position needs bundles; see below
//
// The trailer is split into pieces of eight bytes. Each piece is written as a mark with the sequence number 1. A final mark,
// the seal, contains a tag, a checksum and the number of pieces. An older peer that does not know trailers treats these marks
// as publishers that it never sees. When that peer writes the position again, the seal no longer matches, so the pieces remain
// ordinary marks.
//
// # Citations and the extension
//
// A mark with the number [CitationSeq] cites a bundle, which lists many marks (package bundle). The releases up to 0.7.0 know no
// bundles, and must not take the cited messages for unread. So the text of such a position has Cutoff as its "since", and the
// flag Crowded. The true values follow the groups, after a zero byte that those releases take for padding:
//
//	zero      one byte, always 0
//	flags     one byte: 1 is always set, 2 is Crowded, 4 means that the last field is present
//	times     Since, and perhaps LeftOut: varints, milliseconds after since
//
// # What the text does not keep
//
// Times are truncated to milliseconds. A decoded mark's time can be later than the original, but never earlier. It is the time
// of the mark's group, or Made if the position has too few marks for groups.
package position
