//go:build e2e && linux

package deploytest

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

func readPage(t *testing.T, page string) string {
	t.Helper()
	text, err := os.ReadFile(repository + "/docs/" + page)
	must(t, err)
	return string(text)
}

// section returns the text between a heading of a page and the next heading.
func section(t *testing.T, page, heading string) string {
	t.Helper()
	_, rest, _ := strings.Cut(readPage(t, page), "# "+heading+"\n")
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

// instruction is a block of commands, and where a page says to run it.
type instruction struct{ place, script string }

var (
	boldPlace = regexp.MustCompile(`\*\*[Oo]n ([^*]+)\*\*`)
	prompted  = regexp.MustCompile(`(?m)^\$ (.*)`)
)

// instructions returns the "sh" blocks of a text, and the commands of its "console" blocks.
// Words such as "**On each machine**" give the place of the next block.
func instructions(text string) (all []instruction) {
	parts := strings.Split(text, "```")
	for i := 1; i < len(parts); i += 2 {
		place := "the first machine"
		if m := boldPlace.FindStringSubmatch(parts[i-1]); m != nil {
			place = m[1]
		}
		switch language, code, _ := strings.Cut(strings.ReplaceAll(parts[i], "\n   ", "\n"), "\n"); language {
		case "sh":
			all = append(all, instruction{place, code})
		case "console":
			for _, m := range prompted.FindAllStringSubmatch(code, -1) {
				all = append(all, instruction{place, m[1]})
			}
		}
	}
	return all
}
