package cli

import (
	"errors"
	"fmt"
	"io"

	"hearsay/peer/cli/internal/bookmark"
	"hearsay/peer/cli/internal/consumer"
)

// claimResume takes the file of --resume for this process, until release is called. An empty path is no file.
func claimResume(path string, s *streams) (release func(), err error) {
	if path == "" {
		return func() {}, nil
	}
	release, err = bookmark.Claim(path, func(warning string) { s.sayf("%s", warning) }, consumer.ValuesFile, consumer.AttemptsFile, consumer.SinceFile)
	return release, resumeError(err)
}

// openResume reads the file of --resume. It returns nil for an empty path.
func openResume(path string, out io.Writer) (*bookmark.File, error) {
	if path == "" {
		return nil, nil
	}
	file, err := bookmark.OpenFile(path, out)
	return file, resumeError(err)
}

// resumeError names the flag if the remedy is another path.
func resumeError(err error) error {
	if _, ok := errors.AsType[*bookmark.PathError](err); ok {
		return flagError("resume", err)
	}
	return err
}

// withoutResumeVariable is an error of resumeError for `peer listen`, whose --resume has no variable.
func withoutResumeVariable(err error) error {
	if cause, ok := errors.AsType[*bookmark.PathError](err); ok {
		return usageError{fmt.Errorf("--resume: %w", cause)}
	}
	return err
}

func writeLines(out io.Writer, lines []byte) error {
	if _, err := out.Write(lines); err != nil {
		return fmt.Errorf("standard output: %w", err)
	}
	return nil
}
