package api

import (
	"net/http"
	"strings"
	"testing"
)

func TestAnEmptyValueIsAnsweredWithAWarning(t *testing.T) {
	t.Parallel()
	_, s := serve(t)
	for _, test := range []struct {
		target, body string
		warns        bool
	}{
		{"/publish?topic=a&keep=true", "", true},
		{"/publish?topic=a&keep=true", "1", false},
		{"/publish?topic=a", "", false},
		{"/publish/lines?topic=a&keep=true", "1\n\n", true},
		{"/publish/lines?topic=a&keep=true", "\n1\n", false},
	} {
		code, body := do(t, http.MethodPost, s.URL()+test.target, test.body)
		if code != http.StatusOK || strings.Contains(body, "deletes the value") != test.warns {
			t.Errorf("%s with %q: %d %s", test.target, test.body, code, body)
		}
	}
}
