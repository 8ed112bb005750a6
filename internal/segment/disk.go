package segment

// Disk is a folder of files. The node has a real one, and the simulator one that loses what was not synced.
type Disk interface {
	// List returns the regular files, in any order.
	List() ([]File, error)
	// ReadAt reads from a file, as io.ReaderAt does.
	ReadAt(name string, p []byte, offset int64) (int, error)
	// Create makes a new, empty file.
	Create(name string) error
	// Append writes to the file that was created last. After an error any part of p may be there.
	Append(name string, p []byte) error
	// Sync returns once the file's bytes would survive a power cut. So would all names in the folder, unless the file is the one
	// that was created last, and has been synced before.
	Sync(name string) error
	// Mark renames an empty file in one step. It makes the file if former is "", or is not there.
	Mark(former, name string) error
	// Remove deletes a file.
	Remove(name string) error
}

// File is an entry of a Disk.
type File struct {
	Name string
	Size int64
}
