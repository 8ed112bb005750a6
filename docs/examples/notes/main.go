// Notes is a tiny replicated service that knows nothing of hearsay. docs/your-service.md tests it.
//
// POST /notes adds the words of its body to a set, and GET /notes lists the set. The arguments are
// the host names of all replicas.
package main

import (
	"io"
	"log"
	"maps"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"time"
)

var (
	client = &http.Client{Timeout: time.Second}

	mu    sync.Mutex
	notes = map[string]bool{}
)

func main() {
	replicas := os.Args[1:]
	http.HandleFunc("GET /notes", func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, list()) })
	http.HandleFunc("POST /copies", func(_ http.ResponseWriter, r *http.Request) { add(r.Body) })
	http.HandleFunc("POST /notes", func(_ http.ResponseWriter, r *http.Request) {
		add(r.Body)
		for _, replica := range replicas {
			copyTo(replica)
		}
	})
	for _, replica := range replicas {
		go keepCopying(replica)
	}
	log.Fatal(http.ListenAndServe(":8080", nil))
}

func add(body io.Reader) {
	text, err := io.ReadAll(body)
	if err != nil {
		log.Print(err)
		return
	}
	mu.Lock()
	defer mu.Unlock()
	for word := range strings.FieldsSeq(string(text)) {
		notes[word] = true
	}
}

func list() string {
	mu.Lock()
	defer mu.Unlock()
	return strings.Join(slices.Sorted(maps.Keys(notes)), " ")
}

func copyTo(replica string) {
	response, err := client.Post("http://"+replica+":8080/copies", "text/plain", strings.NewReader(list()))
	if err != nil {
		log.Print(err)
		return
	}
	_ = response.Body.Close()
}

// keepCopying heals a replica that was down or partitioned when a note was added.
func keepCopying(replica string) {
	for range time.Tick(500 * time.Millisecond) {
		copyTo(replica)
	}
}
