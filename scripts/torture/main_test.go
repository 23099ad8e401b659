package main

import (
	"bytes"
	"testing"
)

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
