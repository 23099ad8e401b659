package openapi_test

import (
	"encoding/json"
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
