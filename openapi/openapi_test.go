package openapi_test

import (
	"encoding/json"
	"path"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"go.yaml.in/yaml/v4"

	"github.com/witan-kv/witan/internal/buildinfo"
	"github.com/witan-kv/witan/openapi"
)

func TestJSONIsTheSameDocument(t *testing.T) {
	text := openapi.JSON()
	if !json.Valid([]byte(text)) || !strings.Contains(text, `"paths":{"/v2/keys/{key}":`) {
		t.Fatalf("not JSON, or not in the order of the source: %.200s", text)
	}
	var want, got any
	if err := yaml.Unmarshal([]byte(openapi.YAML()), &want); err != nil {
		t.Fatal(err)
	}
	if err := yaml.Unmarshal([]byte(text), &got); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

func TestVersionIsWitans(t *testing.T) {
	if text := openapi.JSON(); !strings.Contains(text, `"title":"witan","version":"`+buildinfo.Version+`"`) {
		t.Errorf("the document begins with %.100s", text)
	}
}

// TestDocumentSuitsGenerators looks for what is valid, and yet breaks a well-known tool.
func TestDocumentSuitsGenerators(t *testing.T) {
	var doc yaml.Node
	if err := yaml.Unmarshal([]byte(openapi.YAML()), &doc); err != nil {
		t.Fatal(err)
	}
	var visit func(*yaml.Node)
	visit = func(n *yaml.Node) {
		if n.Kind == yaml.AliasNode || n.Anchor != "" {
			t.Fatalf("line %d has an alias or an anchor", n.Line)
		}
		if valueAt(n, "nullable") != nil && (valueAt(n, "type") == nil || valueAt(n, "allOf") != nil || valueAt(n, "$ref") != nil) {
			t.Errorf("line %d: nullable allows null only for the type beside it", n.Line)
		}
		if ref := valueAt(n, "responses", "default", "$ref"); ref != nil && countRefs(valueAt(n, "responses"), ref.Value) > 2 {
			t.Errorf("%s: for ogen, the default response must be Other%s", valueAt(n, "operationId").Value, path.Base(ref.Value))
		}
		for _, child := range n.Content {
			visit(child)
		}
	}
	visit(&doc)

	read := valueAt(doc.Content[0], "paths", "/v3/keys/{key}", "get", "responses", "200", "$ref").Value
	if first := valueAt(doc.Content[0], "components", "responses", path.Base(read), "content").Content[0].Value; first != "text/plain" {
		t.Errorf("openapi-python-client would decode each v3 value as %s", first)
	}
}

// countRefs returns how many values of a mapping refer to target.
func countRefs(n *yaml.Node, target string) (count int) {
	for _, child := range n.Content {
		if ref := valueAt(child, "$ref"); ref != nil && ref.Value == target {
			count++
		}
	}
	return count
}

// valueAt follows keys through nested mappings. It returns nil if a key is missing.
func valueAt(n *yaml.Node, keys ...string) *yaml.Node {
	if len(keys) == 0 {
		return n
	}
	for i := 0; n.Kind == yaml.MappingNode && i < len(n.Content); i += 2 {
		if n.Content[i].Value == keys[0] {
			return valueAt(n.Content[i+1], keys[1:]...)
		}
	}
	return nil
}
