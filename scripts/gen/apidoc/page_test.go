package main

import (
	"regexp"
	"strings"
	"testing"

	"github.com/witan-kv/witan/openapi"
)

func TestPage(t *testing.T) {
	text, err := render(openapi.YAML())
	if err != nil {
		t.Fatal(err)
	}
	if first := regexp.MustCompile(`(?m)^\$ curl .*\n.*`).FindString(text); !strings.Contains(first, `{"action":"set"`) {
		t.Errorf("the first example is not a write that succeeds: %s", first)
	}
	for _, tt := range []struct{ operation, has, lacks string }{
		{"PUT /v2/keys/{key}", "makes the key permanent", "15 seconds"},
		{"POST /v2/locks/{name}", "15 seconds", "permanent"},
		{"POST /v2/elections/{name}", "15 seconds", "permanent"},
		{"POST /v2/keys/{key}", "As in [PUT /v2/keys/{key}](#put-v2keyskey): `value`, `ttl`", "| `ttl` |"},
	} {
		_, section, _ := strings.Cut(text, "\n### "+tt.operation+"\n")
		if section, _, _ = strings.Cut(section, "\n##"); !strings.Contains(section, tt.has) || strings.Contains(section, tt.lacks) {
			t.Errorf("%s must have %q and not %q:%s", tt.operation, tt.has, tt.lacks, section)
		}
	}
}
