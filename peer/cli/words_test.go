package cli

import (
	"bytes"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"hearsay/peer/cli/internal/clitest"
	"hearsay/peer/cli/internal/exit"
)

func TestWordsOfOtherToolsLeadToACommand(t *testing.T) {
	for _, c := range []struct {
		typed string
		code  int
		says  string
	}{
		{"help", exit.OK, "Usage: hearsay <command>"},
		{"help send", exit.OK, "Usage: hearsay send"},
		{"help send -- text", exit.OK, "Usage: hearsay send"},
		{"help data check", exit.OK, "Usage: hearsay data check"},
		{"version", exit.OK, "hearsay v"},
		{"pub a/b text", exit.BadUsage, "`hearsay send --topic TOPIC TEXT`"},
		{"sub a/#", exit.BadUsage, "`hearsay listen --topic FILTER`"},
		{"peers", exit.BadUsage, "`hearsay members`"},
		{"set a b", exit.BadUsage, "--keep"},
		{"banana", exit.BadUsage, "the commands are run, send, listen"},
	} {
		if code, output := clitest.CallAs("hearsay", strings.Fields(c.typed)...); code != c.code || !strings.Contains(output, c.says) {
			t.Errorf("%s: exit %d, %.200q, want %q in it", c.typed, code, output, c.says)
		}
	}
}

// echoingPeer is an API that gives a message's topic as its id, and has had no link for so long.
func echoingPeer(t *testing.T, aloneMS int) (addr string) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/status":
			_, _ = fmt.Fprintf(w, `{"name":"ann","alone_since_ms":%d}`, aloneMS)
		case "/values":
			_, _ = fmt.Fprint(w, "[]")
		case "/ask", "/members":
			_, _ = fmt.Fprintln(w, "{}")
		case "/import", "/publish/lines":
			_, _ = fmt.Fprint(w, `{"count":1}`)
		default:
			w.Header().Set("Batch-Lines", "10")
			_, _ = fmt.Fprintf(w, `{"id":"<%s>"}`, r.URL.Query().Get("topic"))
		}
	}))
	t.Cleanup(server.Close)
	return server.Listener.Addr().String()
}

func TestDoubtfulCommandsWorkAndSaySo(t *testing.T) {
	linked := echoingPeer(t, 0)
	alone := echoingPeer(t, 5)
	for _, c := range []struct {
		via         string
		args        []string
		code        int
		prints, say string
	}{
		{linked, []string{"send", "hello", "world"}, exit.OK, "<>", ""},
		{linked, []string{"send", "-t", "a/b", "c/d", "-5"}, exit.OK, "<a/b>", ""},
		{linked, []string{"send", "sales/till1", `{"a":1}`}, exit.OK, "<>", "write --topic sales/till1"},
		{linked, []string{"send", "--topic", "T", "--keep", ""}, exit.BadUsage, "", "keeps its value"},
		{linked, []string{"status", "--json"}, exit.OK, `"name": "ann"`, ""},
		{linked, []string{"get", "$share/g/a"}, exit.Failed, "", "only MQTT has shared subscriptions"},
		{linked, []string{"send", "-t", "prices/*", "--keep", "1"}, exit.OK, "<prices/*>", "not wildcards"},
		{linked, []string{"send", "-t", "prices ", "1"}, exit.OK, "<prices >", "white space"},
		{linked, []string{"ask", "disk/free"}, exit.BadUsage, "", "write --topic before it"},
		{linked, []string{"listen", "--exec", "true", "--reply", "--no-transient"}, exit.BadUsage, "", "would answer none"},
		{alone, []string{"ask", "-t", "a"}, exit.OK, "", "has no neighbor"},
		{alone, []string{"members"}, exit.OK, "NAME", "has no neighbor"},
		{alone, []string{"send", "hello"}, exit.OK, "<>", "has no neighbor"},
		{alone, []string{"send", "--lines"}, exit.OK, "", "has no neighbor"},
		{alone, []string{"send", "--import"}, exit.OK, "", "has no neighbor"},
	} {
		var out, errs bytes.Buffer
		input := strings.NewReader(strings.Repeat(`{"text":"a"}`+"\n", 2))
		code := Main(append(c.args, "--via", c.via), input, &out, &errs)
		saidOnce := strings.Count(errs.String(), c.say) == 1 // an empty text occurs once only in an empty one
		if code != c.code || !strings.Contains(out.String(), c.prints) || !saidOnce {
			t.Errorf("%q: exit %d, prints %q, says %q", c.args, code, &out, &errs)
		}
	}
}
