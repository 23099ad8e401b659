package config

import (
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "write the table of flags into docs/configuration.md")

// TestFlagTable compares the end of docs/configuration.md with the flags.
func TestFlagTable(t *testing.T) {
	const path, marker = "../../../../docs/configuration.md", "by go generate. -->\n"
	page, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	prose, table, found := strings.Cut(string(page), marker)
	switch want := flagTable(); {
	case !found:
		t.Fatalf("%s lacks the comment that ends in %q", path, marker)
	case *update:
		if err := os.WriteFile(path, []byte(prose+marker+want), 0o644); err != nil {
			t.Fatal(err)
		}
	case table != want:
		t.Error("the table of flags in docs/configuration.md is stale; run go generate ./cmd/witan/internal/config")
	}
}

// flagTable returns a Markdown table for each section of --help.
func flagTable() string {
	c := defaults()
	p := shownFlags(&c)
	escape := strings.NewReplacer("|", `\|`, "*", `\*`, "<", `\<`)
	var b strings.Builder
	section := ""
	for _, spec := range p.known {
		if spec.section == "" {
			continue
		}
		if spec.section != section {
			section = spec.section
			fmt.Fprintf(&b, "\n### %s\n\n| flag | default | meaning |\n|---|---|---|\n", section)
		}
		value, mark := p.set.Lookup(spec.name).DefValue, ""
		if value != "" {
			value = "`" + value + "`"
		}
		if !spec.isAction() && !spec.isEtcds() {
			mark = "†"
		}
		fmt.Fprintf(&b, "| `--%s`%s | %s | %s |\n", spec.name, mark, value, escape.Replace(spec.tag.Get("help")))
	}
	return b.String()
}
