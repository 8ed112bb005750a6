package web

import (
	"embed"
	"net/http"
	"strings"
)

//go:embed static/*.html static/*.css static/*.svg static/js/*.js
var files embed.FS

// policy is what the page may do: run and show what this server sent, and talk to this server. No script and no style
// stands in the document itself, so nothing that a peer says could become one; and where a browser knows trusted types
// no text can be made markup at all.
const policy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; " +
	"base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'"

func file(w http.ResponseWriter, r *http.Request) { serveFile(w, r, r.URL.Path[1:]) }

func serveFile(w http.ResponseWriter, r *http.Request, name string) {
	h := w.Header()
	h.Set("Content-Security-Policy", policy)
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("X-Frame-Options", "DENY")
	h.Set("Referrer-Policy", "no-referrer")
	h.Set("Cross-Origin-Opener-Policy", "same-origin")
	h.Set("Cache-Control", "no-cache") // another lab may be here tomorrow
	switch {
	case name == "":
		http.ServeFileFS(w, r, files, "static/index.html")
	case strings.HasSuffix(name, "/"):
		http.NotFound(w, r) // no lists of files
	default:
		http.ServeFileFS(w, r, files, name)
	}
}
