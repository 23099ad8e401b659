package examples

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func read(t *testing.T, name string) string {
	t.Helper()
	b, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

// names returns the examples that the Makefile offers, except spring, which scripts/tests/springtest runs in make long.
func names(t *testing.T) []string {
	t.Helper()
	m := regexp.MustCompile(`(?m)^EXAMPLES := (.+)$`).FindStringSubmatch(read(t, "../../Makefile"))
	if m == nil {
		t.Fatal("the Makefile has no list EXAMPLES")
	}
	return slices.DeleteFunc(strings.Fields(m[1]), func(name string) bool { return name == "spring" })
}

// guided returns the examples that have a guide. The page of mistaken-delete is run with the operators' pages.
func guided(t *testing.T) []string {
	t.Helper()
	return slices.DeleteFunc(names(t), func(name string) bool { return name == "mistaken-delete" })
}

var (
	shellBlock = regexp.MustCompile("(?ms)^ *```sh\n(.*?)^ *```$")
	lineEnd    = regexp.MustCompile(`( +[&\\])?((^| +)#.*)?$`)
)

// commands returns the lines of a page's sh blocks, without indentation, comments and a final & or \.
func commands(page string) (lines []string) {
	for _, block := range shellBlock.FindAllStringSubmatch(page, -1) {
		for line := range strings.Lines(block[1]) {
			if line = lineEnd.ReplaceAllString(strings.TrimSpace(line), ""); line != "" {
				lines = append(lines, line)
			}
		}
	}
	return lines
}

// Each line of a guide's sh blocks stands literally in its example, and so is run by TestE2EExamples.
func TestGuidesQuoteTheirExamples(t *testing.T) {
	guides, _ := filepath.Glob("../../docs/guides/*.md")
	if len(guides) != len(guided(t)) {
		t.Errorf("the guides are %q, but the Makefile has the examples %q", guides, names(t))
	}
	index := read(t, "../../docs/README.md")
	for _, name := range guided(t) {
		t.Run(name, func(t *testing.T) {
			start, guide := "make example NAME="+name, read(t, "../../docs/guides/"+name+".md")
			if !strings.Contains(guide, start) || !strings.Contains(index, start) {
				t.Errorf("the guide and docs/README.md must both show %q", start)
			}
			quoted := commands(guide)
			if len(quoted) == 0 {
				t.Error("the guide has no commands")
			}
			script := strings.ReplaceAll(read(t, name+".sh"), `'\''`, `'`)
			for _, line := range quoted {
				if !strings.Contains(script, line) {
					t.Errorf("the guide has a command that %s.sh does not run: %s", name, line)
				}
			}
		})
	}
}

// A guide shows curl on the routes before witanctl, and never rebuilds a route from its keys.
func TestGuidesBeginWithCurl(t *testing.T) {
	const uses = `(locks|elections|barriers|queues|topics|services)/`
	route, rawKey := regexp.MustCompile(`(?s)curl .*/v2/`+uses), regexp.MustCompile(`/v2/keys/`+uses)
	for _, name := range guided(t) {
		if name == "settings" { // it begins with a whole file, which needs no route of its own
			continue
		}
		guide := read(t, "../../docs/guides/"+name+".md")
		if name == "locks-queues" { // a safe lock takes seven lines of bash, so witanctl comes first
			guide = strings.Replace(guide, shellBlock.FindString(guide), "", 1)
		}
		if first := shellBlock.FindString(guide); !route.MatchString(first) || strings.Contains(first, "witanctl") {
			t.Errorf("%s must begin with curl on the routes, but begins with:\n%s", name, first)
		}
		if key := rawKey.FindString(guide); key != "" {
			t.Errorf("%s uses %s, for which there is a route", name, key)
		}
	}
}

// A default nginx takes a member for dead when a request has waited there for 60 s.
func TestGuidesLimitTheirWaits(t *testing.T) {
	waits, limited := regexp.MustCompile(`\$(url|topic)/\S*(wait=true|barriers/)`), regexp.MustCompile(`&timeout=[13]0["&]`)
	for _, name := range guided(t) {
		for _, line := range commands(read(t, "../../docs/guides/"+name+".md")) {
			if waits.MatchString(line) && !limited.MatchString(line) {
				t.Errorf("%s waits without a timeout of 10 or 30 s: %s", name, line)
			}
		}
	}
}
