//go:build e2e && linux

package deploytest

import (
	"os"
	"strings"
	"testing"
)

// section returns the text between a heading of a page and the next heading.
func section(t *testing.T, page, heading string) string {
	t.Helper()
	text, err := os.ReadFile(repository + "/docs/" + page)
	must(t, err)
	_, rest, _ := strings.Cut(string(text), "# "+heading+"\n")
	rest, _, _ = strings.Cut(rest, "\n#")
	return rest
}

// codeBlocks returns the fenced blocks of a section.
func codeBlocks(t *testing.T, page, heading string) (blocks []string) {
	t.Helper()
	for i, part := range strings.Split(section(t, page, heading), "```") {
		if _, code, _ := strings.Cut(part, "\n"); i%2 == 1 {
			blocks = append(blocks, code)
		}
	}
	if len(blocks) == 0 {
		t.Fatalf("%s has no code under %q", page, heading)
	}
	return blocks
}
