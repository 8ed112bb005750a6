package send

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"hearsay/peer/api"
	"hearsay/peer/cli/internal/clitest"
	"hearsay/peer/cli/internal/exit"
	"hearsay/peer/internal/format/importline"
)

func TestAnImportNamesTheFormatThatItRefuses(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t)
	addr := clitest.FreeAddr(t)
	sh.StartPeer("ann", "--http", addr).WaitFor("msg=API")
	sh.Imports(setLine("a", "1")+setLine("b", "2"), "2 set")
	resp, err := http.Get("http://" + addr + "/values")
	clitest.Must(t, err)
	values, err := io.ReadAll(resp.Body)
	clitest.Must(t, err)
	clitest.Must(t, resp.Body.Close())
	for input, format := range map[string]string{
		string(values):                                   "GET /values",
		sh.Want("a: 1", "get", "#"):                      "--json",
		"{\r\n  \"text\": \"a\"\r\n}\r\n":                "pretty-printed JSON",
		"\ufefftopic,text\na,1\n":                        "CSV",
		"[" + strings.Repeat("{},", importline.MaxBytes): "JSON array",
	} {
		j, code := sh.Pipe(input, "send", "--import")
		if said := j.Errs.String(); code != exit.Failed || !strings.Contains(said, format) || !strings.Contains(said, "line 1, with 0 sent") {
			t.Errorf("%.40q: exit %d, %s", input, code, said)
		}
		if done, err := api.NewClient(addr).Import(t.Context(), []byte(input), ""); err == nil || !strings.Contains(done.Error, format) {
			t.Errorf("%.40q over HTTP: %+v (%v)", input, done, err)
		}
	}
}
