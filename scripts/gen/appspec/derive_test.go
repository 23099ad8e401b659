package main

import (
	"strings"
	"testing"

	"github.com/witan-kv/witan/openapi"
)

func TestDocumentIsCurrent(t *testing.T) {
	text, err := derive(openapi.YAML(), selections)
	if err != nil {
		t.Fatal(err)
	}
	if string(text) != openapi.AppJSON() {
		t.Error("openapi/openapi-app.json is out of date; run go generate ./openapi")
	}
}

// A rename in the full document must not silently remove something from the derived one.
func TestUnknownNamesAreErrors(t *testing.T) {
	for want, s := range map[string]selection{
		"no such operation":   {id: "getKeys"},
		"no parameter colour": {id: "getKey", parameters: "colour"},
		"no response 202":     {id: "getKey", statuses: "202"},
	} {
		if _, err := derive(openapi.YAML(), []selection{s}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%+v: got %v, want %q", s, err, want)
		}
	}
}
