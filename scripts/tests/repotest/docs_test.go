package repotest

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// repo is the root of the repository.
var repo = os.DirFS("../../..")

func read(t *testing.T, name string) string {
	t.Helper()
	b, err := fs.ReadFile(repo, name)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

func exists(name string) bool {
	_, err := fs.Stat(repo, path.Clean(name))
	return err == nil
}

// files lists the source files that have one of the extensions.
func files(t *testing.T, extensions ...string) (names []string) {
	t.Helper()
	err := fs.WalkDir(repo, ".", func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && (slices.Contains([]string{".git", "bin", "dist"}, name) || path.Ext(name) == ".witan"):
			return fs.SkipDir
		case slices.Contains(extensions, path.Ext(name)):
			names = append(names, name)
		}
		return nil
	})
	if err != nil || len(names) == 0 {
		t.Fatalf("no files found: %v", err)
	}
	return names
}

var (
	heading  = regexp.MustCompile(`^#+ (\d+(?:\.\d+)*)\.? `)
	listItem = regexp.MustCompile(`^(\d+)\. `)

	// citation matches a word and the list of section numbers that follows it.
	citation = regexp.MustCompile(`(RFC \d+|[\w./-]*)[\s,)` + "`" + `]*(?:(?://|#)\s*)?(§[\d.§–-]+(?:(?:,| and) §[\d.§–-]+)*)`)
	number   = regexp.MustCompile(`\d+(\.\d+)*`)
	external = regexp.MustCompile(`^(RFC \d+|Raft|dissertation)$`)
)

// sections returns the numbers of a page's headings. Item 3 of a list in
// section 2.4 counts as section 2.4.3.
func sections(page string) map[string]bool {
	found, current := map[string]bool{}, ""
	for line := range strings.Lines(page) {
		if m := heading.FindStringSubmatch(line); m != nil {
			current = m[1]
			found[current] = true
		} else if m := listItem.FindStringSubmatch(line); m != nil {
			found[current+"."+m[1]] = true
		}
	}
	return found
}

// TestCitedSectionsExist checks citations such as "docs/internals/design.md §3". The page
// is named from the root or from the citing file. A page may cite its own
// sections without a name.
func TestCitedSectionsExist(t *testing.T) {
	pages := map[string]map[string]bool{}
	for _, name := range files(t, ".md") {
		pages[name] = sections(read(t, name))
	}
	for _, name := range files(t, ".go", ".md", ".txt", ".txtar", ".yaml", ".yml", ".sh") {
		text := read(t, name)
		if !strings.Contains(text, "§") {
			continue
		}
		for _, m := range citation.FindAllStringSubmatch(text, -1) {
			page := m[1]
			switch {
			case external.MatchString(page):
				continue
			case path.Ext(page) != ".md":
				page = name
			case pages[page] == nil:
				page = path.Join(path.Dir(name), page)
			}
			for _, section := range number.FindAllString(m[2], -1) {
				if !pages[page][section] {
					t.Errorf("%s cites %q, but %s has no section %s", name, m[0], page, section)
				}
			}
		}
	}
}

// TestCitedFilesExist checks the links of all pages, and the paths of pages and
// Go files that pages and code name.
func TestCitedFilesExist(t *testing.T) {
	link := regexp.MustCompile(`\]\(([\w./-]+)(?:#[\w-]*)?\)`)
	fromRoot := regexp.MustCompile("[ (`]((?:cluster|cmd|docs|httpapi|openapi|scripts|store|watch)/[\\w/.-]+\\.(?:go|md))\\b")
	for _, name := range files(t, ".go", ".md") {
		text := read(t, name)
		for _, m := range fromRoot.FindAllStringSubmatch(text, -1) {
			if !exists(m[1]) {
				t.Errorf("%s names %s, which does not exist", name, m[1])
			}
		}
		if path.Ext(name) != ".md" {
			continue
		}
		for _, m := range link.FindAllStringSubmatch(text, -1) {
			if !exists(path.Join(path.Dir(name), m[1])) {
				t.Errorf("%s links to %s, which does not exist", name, m[1])
			}
		}
	}
}

func TestIndexLinksToEveryPage(t *testing.T) {
	index := read(t, "docs/README.md")
	for _, name := range files(t, ".md") {
		if strings.HasPrefix(read(t, name), "# Moved\n") { // it only keeps a name that a release cites
			continue
		}
		if page, ok := strings.CutPrefix(name, "docs/"); ok && page != "README.md" && !strings.Contains(index, "]("+page+")") {
			t.Errorf("docs/README.md does not link to %s", page)
		}
	}
}

// A rule that users need belongs in the manual, because only the manual is promised. Measurements may be linked.
func TestManualNeedsNoDesignPage(t *testing.T) {
	link := regexp.MustCompile(`\]\(([\w./-]*(?:internals/[\w-]+|DESIGN|DETAILS|IDENTITY)\.md)`)
	for _, name := range files(t, ".md") {
		if path.Dir(name) != "docs" || name == "docs/README.md" {
			continue
		}
		for _, m := range link.FindAllStringSubmatch(read(t, name), -1) {
			if m[1] != "internals/benchmarks.md" {
				t.Errorf("%s links to the design page %s: move the rule into the manual, or remove the link", name, m[1])
			}
		}
	}
}

// TestLinkedHeadingsExist checks links such as page.md#heading.
func TestLinkedHeadingsExist(t *testing.T) {
	link := regexp.MustCompile(`\]\(([\w./-]+\.md)?#([\w-]+)\)`)
	pages := map[string]map[string]bool{}
	for _, name := range files(t, ".md") {
		pages[name] = anchors(read(t, name))
	}
	for name := range pages {
		for _, m := range link.FindAllStringSubmatch(read(t, name), -1) {
			page := name
			if m[1] != "" {
				page = path.Join(path.Dir(name), m[1])
			}
			if !pages[page][m[2]] {
				t.Errorf("%s links to #%s, but %s has no such heading", name, m[2], page)
			}
		}
	}
}

// TestPagesInMessagesExist checks the pages and sections that messages, help texts and comments send users to.
func TestPagesInMessagesExist(t *testing.T) {
	const page = `(?:\bdocs|/usr/share/doc/witan)/(?P<page>[\w/-]+\.md)`
	citations := []*regexp.Regexp{
		regexp.MustCompile(page + `(?:#(?P<section>[\w-]+))?`),
		regexp.MustCompile(`"(?P<section>[A-Z][\w' ]+)\\?" (?:in|of) ` + page),
		regexp.MustCompile(page + `, \\?"(?P<section>[A-Z][\w' ]+)\\?"`),
	}
	sections := 0
	for _, name := range files(t, ".go", ".sh", ".js", ".py", ".java", ".txt", ".yml", ".yaml", ".service") {
		// Tests invent pages, and the samples of releases cite their own manuals.
		if strings.HasSuffix(name, "_test.go") || strings.HasPrefix(name, "scripts/tests/releasetest/") {
			continue
		}
		text := read(t, name)
		if !strings.Contains(text, ".md") {
			continue
		}
		for _, citation := range citations {
			for _, m := range citation.FindAllStringSubmatch(text, -1) {
				target := "docs/" + m[citation.SubexpIndex("page")]
				section := m[citation.SubexpIndex("section")]
				if !exists(target) {
					t.Errorf("%s names %s, which does not exist", name, target)
					continue
				}
				if section == "" {
					continue
				}
				sections++
				if !anchors(read(t, target))[anchor(section)] {
					t.Errorf("%s names %q in %s, which has no such heading", name, section, target)
				}
			}
		}
	}
	if sections < 30 {
		t.Errorf("found only %d citations of sections", sections)
	}
}

// anchors returns the fragments that GitHub makes of a page's headings.
func anchors(page string) map[string]bool {
	found := map[string]bool{}
	for _, m := range regexp.MustCompile(`(?m)^#+ (.*)$`).FindAllStringSubmatch(page, -1) {
		found[anchor(m[1])] = true
	}
	return found
}

var punctuation = regexp.MustCompile(`[^\w -]`)

func anchor(heading string) string {
	return strings.ReplaceAll(punctuation.ReplaceAllString(strings.ToLower(heading), ""), " ", "-")
}

// witan reaches into private parts of these libraries, which any version may change.
func TestLibrariesPageHasPinnedVersions(t *testing.T) {
	for _, library := range []string{
		"github.com/lni/dragonboat/v4", "github.com/dgraph-io/badger/v4", "github.com/cockroachdb/pebble", "golang.org/x/sys",
		"google.golang.org/grpc",
	} {
		pin := regexp.MustCompile(`\s` + regexp.QuoteMeta(library) + ` (v\S+)`).FindStringSubmatch(read(t, "go.mod"))
		if pin == nil {
			t.Errorf("go.mod does not pin %s", library)
		} else if !strings.Contains(read(t, "docs/internals/libraries.md"), "| `"+library+"` | `"+pin[1]+"` |") {
			t.Errorf("docs/internals/libraries.md is not about %s %s: check its facts, then change the version in it", library, pin[1])
		}
	}
}
