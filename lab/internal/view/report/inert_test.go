package report

import (
	"encoding/csv"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/lab/internal/engine"
	"hearsay/lab/internal/scenario"
)

const formulas = `
name: a
peers: 2
steps:
  - wait: meshed
  - send: {topic: '=SUM(1,2)', text: x}
  - send: {topic: ' @a', text: x}
  - send: {topic: "<b>\u202e", text: "<script>\e[31m", keep: true}
expect:
  - values: agree
`

func TestTopicsAndValuesStayTextInTheFolder(t *testing.T) {
	sc, err := scenario.Parse("a.yaml", []byte(formulas))
	if err != nil {
		t.Fatal(err)
	}
	e, err := engine.New(t.Context(), sc.Engine("sim", 1))
	if err != nil {
		t.Fatal(err)
	}
	defer e.Close()
	folder, err := Create(t.TempDir(), sc)
	if err != nil {
		t.Fatal(err)
	}
	res, err := scenario.Run(t.Context(), sc, e, scenario.Config{})
	if err != nil {
		t.Fatal(err)
	}
	if err := folder.Save(res, nil, time.Now()); err != nil {
		t.Fatal(err)
	}
	read := func(name string) string {
		data, err := os.ReadFile(filepath.Join(folder.Dir, name))
		if err != nil {
			t.Fatal(err)
		}
		return string(data)
	}
	rows, err := csv.NewReader(strings.NewReader(read("messages.csv"))).ReadAll()
	if err != nil {
		t.Fatal(err)
	}
	var topics []string
	for _, row := range rows[1:] {
		topics = append(topics, row[slices.Index(rows[0], "topic")])
	}
	if want := []string{"'=SUM(1,2)", "' @a", `<b>\u202e`}; !slices.Equal(topics, want) {
		t.Errorf("the topics are %q, want %q", topics, want)
	}
	if page := read(fileReport); !strings.Contains(page, `<td>&lt;script&gt;\x1b[31m</td>`) || strings.ContainsAny(page, "\x1b\u202e") {
		t.Error("the report does not show the value as text")
	}
}
