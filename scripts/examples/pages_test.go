package examples

import (
	"os"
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

// pages maps each page in docs to the examples that run its sh blocks. A block that no example runs is marked "shell".
// The page of mistaken-delete is run with the operators' pages.
var pages = map[string][]string{
	"settings.md":     {"settings"},
	"templates.md":    {"load-balancing"},
	"services.md":     {"service-discovery", "load-balancing"},
	"dns.md":          {"service-discovery"},
	"coordination.md": {"locks-queues", "leader-election", "coordination"},
	"queues.md":       {"locks-queues"},
	"pubsub.md":       {"publish-subscribe"},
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

// Each line of a page's sh blocks stands literally in one of its examples, and so is run by TestE2EExamples.
func TestPagesQuoteTheirExamples(t *testing.T) {
	index := read(t, "../../docs/README.md")
	hasPage := map[string]bool{"mistaken-delete": true}
	for page, examples := range pages {
		t.Run(page, func(t *testing.T) {
			text := read(t, "../../docs/"+page)
			var scripts strings.Builder
			for _, name := range examples {
				hasPage[name] = true
				if start := "make example NAME=" + name; !strings.Contains(text, start) || !strings.Contains(index, start) {
					t.Errorf("the page and docs/README.md must both show %q", start)
				}
				scripts.WriteString(strings.ReplaceAll(read(t, name+".sh"), `'\''`, `'`))
			}
			quoted := commands(text)
			if len(quoted) == 0 {
				t.Error("the page has no commands")
			}
			for _, line := range quoted {
				if !strings.Contains(scripts.String(), line) {
					t.Errorf("the page has a command that none of %q runs: %s", examples, line)
				}
			}
		})
	}
	for _, name := range names(t) {
		if !hasPage[name] {
			t.Errorf("the example %s has no page", name)
		}
	}
}

// A page shows curl on the routes before witanctl, and its scripts never rebuild a route from its keys.
func TestPagesBeginWithCurl(t *testing.T) {
	const uses = `(locks|elections|barriers|queues|topics|services)/`
	route, rawKey := regexp.MustCompile(`(?s)curl .*/v2/`+uses), regexp.MustCompile(`/v2/keys/`+uses)
	for page := range pages {
		blocks := shellBlock.FindAllString(read(t, "../../docs/"+page), -1)
		if key := rawKey.FindString(strings.Join(blocks, "")); key != "" {
			t.Errorf("%s uses %s, for which there is a route", page, key)
		}
		switch page {
		case "settings.md", "templates.md", "dns.md": // they have none of these routes
			continue
		case "coordination.md", "queues.md": // a safe lock or worker takes at least seven lines of bash, so witanctl comes first
			blocks = blocks[1:]
		}
		if first := blocks[0]; !route.MatchString(first) || strings.Contains(first, "witanctl") {
			t.Errorf("%s must begin with curl on the routes, but begins with:\n%s", page, first)
		}
	}
}

// A default nginx takes a member for dead when a request has waited there for 60 s.
func TestPagesLimitTheirWaits(t *testing.T) {
	waits, limited := regexp.MustCompile(`\$(url|topic)/\S*(wait=true|barriers/)`), regexp.MustCompile(`&timeout=[13]0["&]`)
	for page := range pages {
		for _, line := range commands(read(t, "../../docs/"+page)) {
			if waits.MatchString(line) && !limited.MatchString(line) {
				t.Errorf("%s waits without a timeout of 10 or 30 s: %s", page, line)
			}
		}
	}
}
