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
	_, table, _ := strings.Cut(text, "\n## Parameters\n")
	table, _, _ = strings.Cut(table, "\n## ")
	for _, list := range regexp.MustCompile(`(?m)^- Parameters: (.*)\.$`).FindAllStringSubmatch(text, -1) {
		for name := range strings.SplitSeq(list[1], ", ") {
			if n := strings.Count(table, "\n| "+name+" |"); n != 1 {
				t.Errorf("the parameter %s has %d rows", name, n)
			}
		}
	}
}
