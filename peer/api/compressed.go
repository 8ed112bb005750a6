package api

import (
	"bufio"
	"compress/flate"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
)

// gzipMagic begins every gzip stream (RFC 1952, section 2.3.1).
const gzipMagic = "\x1f\x8b"

// compressions are the content codings that are known to make lines unreadable. Clients also put
// harmless words into Content-Encoding, such as utf-8, and those get only a warning.
var compressions = []string{"gzip", "x-gzip", "deflate", "zlib", "br", "zstd", "compress", "snappy", "lz4", "bzip2", "xz"}

// contentCoding returns a request's Content-Encoding in lower case, or "" if the body is not encoded.
func contentCoding(r *http.Request) string {
	coding := strings.ToLower(strings.Join(r.Header["Content-Encoding"], ","))
	if coding == "identity" {
		return ""
	}
	return coding
}

// decodeBody replaces a gzip body by its content, so that all limits apply to the decoded size.
// It returns a warning if it ignores the Content-Encoding. If the body cannot be read as lines,
// decodeBody writes an error response and returns false.
func decodeBody(w http.ResponseWriter, r *http.Request) (warning string, ok bool) {
	coding := contentCoding(r)
	if coding == "gzip" || coding == "x-gzip" {
		return decodeGzip(w, r)
	}
	for layer := range strings.SplitSeq(coding, ",") {
		if slices.Contains(compressions, strings.TrimSpace(layer)) {
			drain(r.Body)
			w.Header().Set("Accept-Encoding", "gzip")
			fail(w, http.StatusUnsupportedMediaType, fmt.Sprintf("nothing was published: the Content-Encoding %.32q is not supported; use gzip or none", coding))
			return "", false
		}
	}
	return encodingWarning(r), true
}

func decodeGzip(w http.ResponseWriter, r *http.Request) (warning string, ok bool) {
	sent := bufio.NewReader(r.Body)
	start, _ := sent.Peek(len(gzipMagic)) // The next read repeats an error.
	if string(start) != gzipMagic {
		r.Body = io.NopCloser(sent)
		return "the Content-Encoding is gzip, but the body is not, so it was read as it is; leave the header out", true
	}
	decoded, err := gzip.NewReader(sent)
	if err != nil {
		failBody(w, err)
		return "", false
	}
	r.Body = decoded
	return "", true
}

// isDamaged reports whether an error from a gzip body puts the bytes before it in doubt.
func isDamaged(err error) bool {
	_, corrupt := errors.AsType[flate.CorruptInputError](err)
	return corrupt || errors.Is(err, gzip.ErrChecksum)
}
