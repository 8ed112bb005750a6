package web

import (
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"hearsay/internal/testkit"
)

// evaluate runs one of the page's modules without its imports, then more code, and returns what that prints.
func evaluate(t *testing.T, module, code string) string {
	t.Helper()
	testkit.NeedTool(t, "node", "nodejs")
	source, err := files.ReadFile("static/js/" + module)
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), "node", "--input-type=module")
	cmd.Stdin = strings.NewReader(regexp.MustCompile(`(?m)^import .*$`).ReplaceAllString(string(source), "") + code)
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return strings.TrimSpace(string(out))
}

func TestScriptSaysYetOnlyOfAMessageThatCanStillCome(t *testing.T) {
	got := evaluate(t, "holding.js", `
		const m = { kept: true, heard: 2, owed: 5 }, expired = { ...m, expired: 3 };
		for (const x of [lacking(expired, "h"), lacking(expired), lacking(m, "!")]) console.log(x.why);`)
	want := "had the value, from the table of a neighbor: the message had expired\nmissed it: no peer kept it any more\ndid not have it yet"
	if got != want {
		t.Errorf("the reasons are\n%s\nwant\n%s", got, want)
	}
}

func TestScriptMovesTheClockFromAnUnusedMessageBox(t *testing.T) {
	got := evaluate(t, "keys.js", `
		const on = {}, addEventListener = (kind, f) => (on[kind] = f);
		const el = () => {}, $ = () => ({ append() {}, addEventListener, checked: true });
		const document = { addEventListener, querySelector() {} };
		keys({ pace: { simulated: true, toggle: () => console.log("pause"), step: () => console.log("step") } });
		const target = { id: "say-text", matches: (selector) => selector.startsWith("input") };
		const press = (key) => on.keydown({ key, target, preventDefault() {} });
		[" ", ">", "k"].forEach(press);
		on.input();
		[" ", ">"].forEach(press);`)
	if got != "pause\nstep" {
		t.Errorf("the keys did %q, want one pause and one step", got)
	}
}

func TestScriptKeepsTheOrderAndTheOverlapOfAnExamplesOperations(t *testing.T) {
	got := evaluate(t, "example.js", `
		const op = (client, began, ended) => ({ client, name: "n0", began, ended });
		const placed = placeOperations([op("c1", 0, 0.5), op("c2", 0.5, 60000), op("c1", 30000, 30001)]);
		console.log(placed.map((p) => "lane " + p.lane + ": " + p.from + "-" + p.to).join(", "));`)
	if want := "lane 0: 0-2, lane 1: 1-5, lane 0: 3-4"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
