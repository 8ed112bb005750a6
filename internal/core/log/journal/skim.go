package journal

// Skim is like [Log.Read] for a reader from [Log.Peek], but it is brief even if the filters of r
// match nothing: it examines fewer than limit messages, and takes no values from the table. more
// reports whether it stopped at one of its two limits.
func (g *Log) Skim(r *Reader, most, limit int) (list []Message, more bool) {
	r.skimLeft = limit
	list, r.selection.atEnd = g.reading.readLog(r, nil, most)
	if r.selection.atEnd {
		r.selection.revision = g.reading.values.table.Revision()
	}
	more = r.skimLeft == 0 || len(list) >= most
	r.skimLeft = 0
	return list, more
}

// endsSkim counts one message toward the limit of Skim, and reports whether that limit is reached.
func (r *Reader) endsSkim() bool {
	if r.skimLeft == 0 {
		return false
	}
	r.skimLeft--
	return r.skimLeft == 0
}

// HasPage reports whether r is reading a page from disk, or is waiting for one.
func (r *Reader) HasPage() bool { return r.files.pages.Open() }
