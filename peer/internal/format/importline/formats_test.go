package importline

import (
	"strings"
	"testing"
)

func TestOtherFormatsAreNamed(t *testing.T) {
	for name, lines := range map[string][]string{
		"pretty-printed JSON": {`{`, `{ "topic": "a",`, `{"headers": {`},
		"a JSON array":        {`[`, `[]`, `[{"text":"a"}`, `,{"text":"a"}`, "[" + strings.Repeat(`{},`, MaxBytes)},
		"CSV":                 {`topic,text`, `"a","b: c"`, `a/b;1,09`, `a,{"b": 1}`},
		"TSV":                 {"a\t1,09"},
		"server-sent events":  {`data: {"text":"a"}`, `event: live`},
		"XML":                 {`<?xml version="1.0"?>`},
		"YAML":                {`---`, `- topic: a`},
		"text (as from":       {`prices/eu: 1,09`},
		"a gzip file":         {"\x1f\x8b\x08,"},
		"a ZIP file":          {"PK\x03\x04"},
		"plain text":          {`hello`, `[INFO] started`},
	} {
		for _, line := range lines {
			if _, err := Parse([]byte(line)); err == nil || !strings.Contains(err.Error(), "looks like "+name) {
				t.Errorf("%.40q gives %v, want %s", line, err, name)
			}
		}
	}
}
