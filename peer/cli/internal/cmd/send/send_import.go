package send

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"hearsay/peer/api"
	"hearsay/peer/cli/internal/cmdflag"
	"hearsay/peer/cli/internal/iostreams"
	"hearsay/peer/cli/internal/textinput"
	"hearsay/peer/internal/format/importline"
)

// importChunkBytes is the size of the buffer in which `send --import` reads standard input.
const importChunkBytes = 64 << 10

// sendImport publishes one message for each JSON line of standard input. It writes a summary to
// result, which the caller prints at the end.
func (c *Cmd) sendImport(s *iostreams.Streams, send sender, result *bytes.Buffer) error {
	im := importer{send: send}
	im.done.Defaults = importline.Defaults{Transient: c.Transient, TTL: cmdflag.OrZero(c.TTL), Copies: int(c.Copies)}
	err := importAll(s.In, &im)
	if im.done.IgnoredIDs > 0 {
		s.Sayf(`warning: the "id" of %d lines is ignored, so a repeated import sends them again; call it "idempotency_key" to prevent that`, im.done.IgnoredIDs)
	}
	if c.JSON {
		outcome := api.Imported{
			Count: im.done.Count, Set: im.done.Set, Deleted: im.done.Deleted, Transient: im.done.Transient,
			Keyed: im.done.Keyed, Repeated: im.done.Repeated, IgnoredIDs: im.done.IgnoredIDs, Expired: im.done.Expired,
		}
		if err != nil {
			outcome.Line = im.done.Lines + 1
			outcome.Error = err.Error()
		}
		_ = json.NewEncoder(result).Encode(outcome) // encoding into a buffer cannot fail
	} else if err == nil {
		fmt.Fprintln(result, im.summary("sent before"))
	}
	if err != nil {
		return fmt.Errorf("stopped at line %d, with %s before it: %w", im.done.Lines+1, im.summary("duplicates"), err)
	}
	return nil
}

// importAll sends lines as soon as they arrive. Lines that arrive while a request is in flight are batched into the next
// request.
func importAll(input io.Reader, im *importer) error {
	chunks := make(chan chunk, chunksAhead)
	done := make(chan struct{})
	defer close(done)
	go readImport(input, chunks, done)

	var waiting []byte
	for next := range chunks {
		waiting = append(waiting, next.text...)
		if len(chunks) > 0 && len(waiting)+importChunkBytes <= api.MaxBatchBytes {
			continue
		}
		whole := bytes.LastIndexByte(waiting, '\n') + 1
		if err := im.add(waiting[:whole]); err != nil {
			return err
		}
		waiting = append(waiting[:0], waiting[whole:]...)
		if next.err != nil {
			return fmt.Errorf("standard input: %w", next.err)
		}
		if len(waiting) > importline.MaxBytes {
			return importline.TooLong(waiting)
		}
	}
	return im.add(waiting) // send a last line that has no newline
}

// readImport reads until the input ends or done is closed. A chunk may end within a line.
func readImport(input io.Reader, chunks chan<- chunk, done <-chan struct{}) {
	defer close(chunks)
	in := textinput.NewBulkReader(input, importChunkBytes)
	for {
		line, err := in.ReadSlice('\n')
		if errors.Is(err, bufio.ErrBufferFull) {
			err = nil
		}
		next := chunk{text: make([]byte, len(line)+in.Buffered())}
		_, _ = in.Read(next.text[copy(next.text, line):]) // these bytes are already buffered, so this cannot fail
		if !errors.Is(err, io.EOF) {
			next.err = err
		}
		select {
		case chunks <- next:
		case <-done:
			return
		}
		if err != nil {
			return
		}
	}
}
