// Package values is the table of kept values: for each topic, the kept message with the highest [Stamp].
//
// It is pure: it has no clock, files or locks. Its times count from the start of its peer.
//
// Values come from three sides, all through [Table.Offer]: from the logs, from a neighbor's table (package rounds), and from
// the disk (package valuefile). The highest stamp wins, so the order of arrival does not matter. A deletion is a value with an
// empty text. Each value that wins gets the next revision, so readers and the disk each follow the table with one number
// ([Table.Since]). A reader remembers in [Seen] what it was shown.
//
// # Files
//
//	table.go      the table, and its digests
//	stamp.go      the order of values
//	limits.go     what the table takes, and the version of a new value
//	deletions.go  how many deletions are remembered
//	expiry.go     values with a time to live
//	records.go    the reserve, and values that are saved soon
//	roster.go     the records of machines, which count apart
//	displaced.go  writes that have lost to an earlier one of their writer
//	overruled.go  values of this peer that a wrong clock has replaced by older ones
//	republish.go  which values must be published again for a neighbor of an earlier release
//
// # Invariants
//
//   - Tables that were offered the same values and the same floor are equal, unless one had no room.
//   - At or below the floor, only another table can give a topic a value. A log cannot.
//   - A topic's stamp never falls, unless its deletion is at or below the floor.
//   - Time alone removes nothing but a value with a time to live.
package values
