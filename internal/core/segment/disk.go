package segment

// Disk is a folder of files. A real peer uses the file system. The simulator uses a fake that loses unsynced data in a crash.
type Disk interface {
	// List returns the regular files, in any order.
	List() ([]File, error)
	// ReadAt reads from a file, as io.ReaderAt does.
	ReadAt(name string, p []byte, offset int64) (int, error)
	// Create makes a new, empty file.
	Create(name string) error
	// Append writes to the most recently created file. After an error, any part of p may have been written.
	Append(name string, p []byte) error
	// Sync returns once the file's contents would survive a power cut. It also syncs the folder's list of names, unless the file
	// is the most recently created one and has been synced before.
	Sync(name string) error
	// Mark atomically renames the empty file former to name. If former is "" or does not exist, Mark creates the file.
	Mark(former, name string) error
	// Remove deletes a file.
	Remove(name string) error
}

// Padder writes beyond the appended bytes of a Disk's most recently created file. See [Saver.PadWith].
type Padder interface {
	// AppendPadded appends p, and writes padding behind it. The next append begins at the end of p, and overwrites the padding.
	// p and the padding's head are one write. After an error, any part may have been written.
	AppendPadded(name string, p, padding []byte) error
	// Trim truncates the file to the bytes that were appended.
	Trim(name string) error
}

// File is an entry of a Disk.
type File struct {
	Name string
	Size int64
}
