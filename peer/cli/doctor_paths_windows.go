package cli

// mayWriteIn knows of no obstacle: on Windows, only an attempt would tell.
func mayWriteIn(string) error { return nil }
