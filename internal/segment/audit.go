package segment

import "fmt"

// Audit reports an error unless the disk still has each segment from a number on, with all its synced bytes. A saver does not notice
// otherwise that closed files were deleted under it.
func Audit(s *Saver, from uint64) error {
	files, err := s.disk.List()
	if err != nil {
		return err
	}
	sizes := make(map[string]int64, len(files))
	for _, file := range files {
		sizes[file.Name] = file.Size
	}
	for i := range s.segments {
		segment := &s.segments[i]
		size, there := sizes[segment.Name]
		if segment.id.number >= from && (!there || size < min(segment.synced, segment.Size)) {
			return fmt.Errorf("%s was deleted or truncated", segment.Name)
		}
	}
	return nil
}
