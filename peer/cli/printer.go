package cli

import (
	"bytes"
	"context"
	"log/slog"
	"sync"
	"time"
	"unicode"
	"unicode/utf8"

	"hearsay/peer/api"
	"hearsay/peer/cli/internal/bookmark"
	"hearsay/peer/internal/format/jsonline"
	"hearsay/peer/node"
)

// printer writes deliveries to standard output.
type printer struct {
	log  *slog.Logger
	done chan struct{}
	err  error // why standard output or the resume file can no longer be written; to be read after done
}

// startPrinter prints every message of a subscription until the node closes. When standard output can no
// longer be written, it calls stop: a peer that was asked to print and cannot is of no use. The store
// keeps the position of what is printed.
func startPrinter(n *node.Node, sub *node.Subscription, asJSON bool, store bookmark.Store, log *slog.Logger, stop func()) *printer {
	p := &printer{log: log, done: make(chan struct{})}
	go func() {
		defer close(p.done)
		if err := printAll(n, sub, asJSON, store); err != nil {
			p.err = err
			stop()
		}
	}()
	return p
}

// printAll prints until the subscription ends, or the output can no longer be written.
func printAll(n *node.Node, sub *node.Subscription, asJSON bool, store bookmark.Store) error {
	var lines bytes.Buffer
	if err := store.Print(nil, sub); err != nil {
		return err
	}
	hasEvent := false // among the lines
	for m := range sub.All(context.Background()) {
		hasEvent = hasEvent || !m.Transient
		before := lines.Len()
		if asJSON {
			line := api.ToMessageAt(n, &m)
			line.Position = sub.Position()
			formatJSON(&lines, &line)
		} else {
			lines.Write(appendLine(lines.AvailableBuffer(), &m))
		}
		if !m.Transient && store.PrintedBefore(lines.Bytes()[before:], m.Published) {
			lines.Truncate(before)
		}
		if sub.Buffered() > 0 && lines.Len() < bookmark.BatchBytes {
			continue
		}
		var err error
		if hasEvent {
			err = store.Print(lines.Bytes(), sub)
		} else {
			err = store.Show(lines.Bytes())
		}
		if err != nil {
			return err
		}
		lines.Reset()
		hasEvent = false
	}
	return store.Print(nil, sub)
}

var messageCodec = sync.OnceValue(jsonline.NewCodec[api.Message])

func formatJSON(lines *bytes.Buffer, m *api.Message) {
	lines.Write(messageCodec().Append(lines.AvailableBuffer(), m, api.NewEncoder))
}

// wait returns once everything is printed, after the node was closed; or after flushFor, if nobody reads.
func (p *printer) wait() error {
	select {
	case <-p.done:
		return p.err
	case <-time.After(flushFor):
		p.log.Error("standard output is not read: messages were delivered that it does not show")
		return nil
	}
}

// appendEscaped appends text so that it stays on its line and cannot drive a terminal: control
// characters, and characters that reorder a line, as \n, \t, \xNN or \uNNNN; bytes that are not UTF-8
// as \xNN.
func appendEscaped(dst, text []byte) []byte {
	const hex = "0123456789abcdef"
	for len(text) > 0 {
		if n := plain(text); n > 0 {
			dst, text = append(dst, text[:n]...), text[n:]
			continue
		}
		r, size := utf8.DecodeRune(text)
		switch {
		case r == '\n':
			dst = append(dst, `\n`...)
		case r == '\r':
			dst = append(dst, `\r`...)
		case r == '\t':
			dst = append(dst, `\t`...)
		case r == utf8.RuneError && size == 1, r < 0x80 && unicode.IsControl(r):
			dst = append(dst, '\\', 'x', hex[text[0]>>4], hex[text[0]&15])
		case unicode.IsControl(r) || unicode.Is(unicode.Bidi_Control, r) || r == '\u2028' || r == '\u2029':
			dst = append(dst, '\\', 'u', hex[r>>12&15], hex[r>>8&15], hex[r>>4&15], hex[r&15])
		default:
			dst = append(dst, text[:size]...)
		}
		text = text[size:]
	}
	return dst
}

// plain is how many bytes at the beginning of text are printable ASCII: nearly all, nearly always.
func plain(text []byte) int {
	for i, c := range text {
		if c < ' ' || c > '~' {
			return i
		}
	}
	return len(text)
}
