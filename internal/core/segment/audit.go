package segment

import "fmt"

// Audit checks that every segment numbered from or higher still exists and has all its synced bytes. Without this check, a saver
// does not notice that another process has deleted or truncated its closed files.
func (s *Saver) Audit(from uint64) error {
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
