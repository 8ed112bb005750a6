package cli

// mayWriteIn knows of no obstacle: on Windows, only an attempt would tell.
func mayWriteIn(string) error { return nil }

// isFull does not look: free room is checked on Linux only.
func isFull(string) bool { return false }
