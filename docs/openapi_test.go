package docs

import (
	"fmt"
	"path"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

// This file makes the tables of http.md from openapi.yaml, which peer/api compares with the server.

// mapping is a YAML mapping that keeps the order of its entries.
type mapping[V any] []entry[V]

type entry[V any] struct {
	key   string
	value V
}

func (m *mapping[V]) UnmarshalYAML(node *yaml.Node) error {
	for i := 0; i+1 < len(node.Content); i += 2 {
		e := entry[V]{key: node.Content[i].Value}
		if err := node.Content[i+1].Decode(&e.value); err != nil {
			return err
		}
		*m = append(*m, e)
	}
	return nil
}

type openAPI struct {
	Paths      mapping[mapping[operation]]
	Components struct {
		Parameters map[string]parameter
		Schemas    map[string]struct {
			Properties mapping[struct{ Description string }]
		}
	}
}

type operation struct {
	Summary    string
	Parameters []parameter
}

type parameter struct {
	Ref         string `yaml:"$ref"`
	Name        string
	In          string
	Description string
}

func TestReferenceOfHTTP(t *testing.T) {
	var spec openAPI
	if err := yaml.Unmarshal([]byte(read(t, "docs/reference/openapi.yaml")), &spec); err != nil {
		t.Fatal(err)
	}
	row := func(name, meaning string) string {
		if meaning == "" {
			t.Errorf("openapi.yaml must describe %s, for the manual", name)
		}
		return fmt.Sprintf("| %s | %s |\n", name, meaning)
	}

	routes := tableHead("route")
	operations := map[string]operation{}
	for _, resource := range spec.Paths {
		for _, method := range resource.value {
			route := strings.ToUpper(method.key) + " " + resource.key
			operations[route] = method.value
			routes += row("`"+route+"`", method.value.Summary)
		}
	}

	parameters := tableHead("parameter")
	for _, p := range operations["GET /subscribe"].Parameters {
		if p.Ref != "" {
			p = spec.Components.Parameters[path.Base(p.Ref)]
		}
		name := "`" + p.Name + "`"
		if p.In == "header" {
			name = "header " + name
		}
		parameters += row(name, p.Description)
	}

	fields := tableHead("field")
	for _, field := range spec.Components.Schemas["Message"].Properties {
		fields += row("`"+field.key+"`", field.value.Description)
	}
	wantGenerated(t, "docs/reference/http.md", routes, parameters, fields)
}
