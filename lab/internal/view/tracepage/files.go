package tracepage

import (
	"io"
	"net/http"
	"net/url"
	"strings"

	jaegerui "github.com/tonistiigi/jaeger-ui-rest"
)

// policy lets Jaeger's page run its inline scripts, and the WebAssembly worker that lays out its graphs. The page can load
// from and connect to its own origin only.
const policy = "default-src 'none'; script-src 'self' 'unsafe-inline' 'wasm-unsafe-eval'; worker-src blob:; " +
	"style-src 'self' 'unsafe-inline'; img-src 'self' data:; connect-src 'self'; " +
	"base-uri 'self'; form-action 'none'; frame-ancestors 'none'"

// files are those of Jaeger's page. The zero configuration hides the tabs Monitor and System Architecture.
var files = jaegerui.FS(jaegerui.Config{})

func serveFile(w http.ResponseWriter, r *http.Request) {
	if strings.HasSuffix(r.URL.Path, "/") {
		http.NotFound(w, r) // no lists of files
		return
	}
	w.Header().Set("Content-Security-Policy", policy)
	// The name of each file contains a hash of its content.
	w.Header().Set("Cache-Control", "private, max-age=86400")
	http.FileServer(files).ServeHTTP(w, r)
}

// serveIndex serves the one document of the page, whose script chooses the view by the URL.
func serveIndex(w http.ResponseWriter, r *http.Request) {
	file, err := files.Open("/index.html")
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	defer func() { _ = file.Close() }() // it is in memory
	document, err := io.ReadAll(file)
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	h := w.Header()
	h.Set("Content-Type", "text/html; charset=utf-8")
	h.Set("Content-Security-Policy", policy)
	h.Set("Cross-Origin-Opener-Policy", "same-origin")
	h.Set("Cache-Control", "no-cache")
	// The page calls its API beneath the base URL. All base URLs share the files.
	rebase := strings.NewReplacer(`<base href="/"`, `<base href="`+baseOf(r)+`"`, `"./static/`, `"/static/`)
	_, _ = rebase.WriteString(w, string(document)) // it fails only if the browser has gone
}

// baseOf returns the path beneath which a request's page is served. Escaping makes it safe inside a quoted attribute.
func baseOf(r *http.Request) string {
	if r.PathValue("scenario") == "" {
		return "/"
	}
	return "/lesson/" + url.PathEscape(r.PathValue("scenario")) + "/" + url.PathEscape(r.PathValue("seed")) + "/"
}
