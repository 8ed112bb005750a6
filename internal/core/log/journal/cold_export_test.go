package journal

// Unshown is what the reader of a position has missed, and no message has shown yet.
func (p *Position) Unshown() (missed uint64, gap bool) { return p.missed, p.gaps > 0 }

// Early reports whether older messages are still to come for the reader of m.
func (m *Message) Early() bool { return m.early }

// AsCrowded is for the tests of package journal_test.
var AsCrowded = asCrowded
