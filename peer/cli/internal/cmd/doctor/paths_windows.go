package doctor

// mayWriteIn always returns nil, because on Windows only an actual write would reveal a problem.
func mayWriteIn(string) error { return nil }

// isFull always returns false, because free space is checked only on Linux.
func isFull(string) bool { return false }

// lacksInodes always returns false, because inodes are checked only on Linux.
func lacksInodes(string) bool { return false }
