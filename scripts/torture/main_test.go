package main

import (
	"bytes"
	"strings"
	"testing"

	"github.com/witan-kv/witan/scripts/torture/scenario"
)

func TestListNamesEveryScenario(t *testing.T) {
	var out bytes.Buffer
	if code := run(t.Context(), []string{"list"}, &out, &out); code != 0 || strings.Count(out.String(), "\n") != len(scenario.All()) {
		t.Fatalf("exit %d:\n%s", code, &out)
	}
	for line := range strings.Lines(out.String()) {
		if scenario.Find(strings.Fields(line)[0]) == nil {
			t.Errorf("%q names no scenario", line)
		}
	}
}

func TestUsage(t *testing.T) {
	for _, args := range [][]string{
		{}, {"nonsense"}, {"kill", "--members", "2"}, {"kill", "--kind", "consul"},
		{"kill", "--binary", "/does/not/exist"},
		{"kill", "--binary", "/bin/sh", "--other-binary", "/does/not/exist"},
	} {
		var out, errs bytes.Buffer
		if code := run(t.Context(), args, &out, &errs); code != 2 || errs.Len() == 0 {
			t.Errorf("%v: exit %d, %q", args, code, errs.String())
		}
	}
}
