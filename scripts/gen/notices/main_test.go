package main

import (
	"bytes"
	"os"
	"strings"
	"testing"
)

func TestNoticesOfThePrograms(t *testing.T) {
	file := t.TempDir() + "/notices"
	t.Chdir("../../..")
	if err := write(file, nil); err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		"= github.com/witan-kv/witan\n", "= Go's runtime", "= github.com/lni/dragonboat/v4 v4", "SmartBear",
		"- NOTICE\n", "- zstd/internal/xxhash/LICENSE.txt\n",
	} {
		if !strings.Contains(string(text), want) {
			t.Errorf("the notices lack %q", want)
		}
	}
	if strings.Contains(string(text), "pgregory.net/rapid") {
		t.Error("the notices have a module that only tests use")
	}
}

func TestModuleWithoutLicense(t *testing.T) {
	err := appendModule(new(bytes.Buffer), module{Path: "example.com/m", Dir: t.TempDir()}, nil)
	if err == nil || !strings.Contains(err.Error(), "example.com/m has no license") {
		t.Errorf("got %v", err)
	}
}
