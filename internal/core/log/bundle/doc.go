// Package bundle implements the shared dictionary with which readers' positions are compressed. The package is pure.
//
// A position has one high-water mark for each publisher, and each run of a program is a new publisher. So at an old site, all
// positions have thousands of marks in common. A bundle lists 32 of those marks. A position that has all marks of a bundle may
// replace them with one mark that cites the bundle. Bundles are listed in higher bundles in the same way.
//
// Bundles are hidden kept values, so they replicate and reach the disks like any other value. A citation names the hash of a
// bundle's text, so the meaning of a citation never changes.
//
// Invariant: citing a bundle adds nothing to what a position has read. So a bundle that is delayed, lost or written twice can
// cause a repeat, but never a skip.
//
// # The text
//
// A bundle's text is its level, followed by its entries, each after one space. At level 0 an entry is a publisher's hash in
// hex, a colon, and a sequence number. At a higher level it is the ID, in hex, of a bundle of the level below:
//
//	0 9f86d081884c7d65:1 60303ae22b998861:24
//	1 fd61a03af4f77d87 a4e624d686e03ed2
//
// The ID is the first eight bytes of the text's SHA-256. The topic has no meaning for readers.
//
// # Files
//
//	bundle.go      the text
//	dictionary.go  an immutable index of a peer's bundles, for positions
//	catalog.go     keeps the dictionary in step with the table of values
//	writer.go      decides which bundles to write and to delete
package bundle
