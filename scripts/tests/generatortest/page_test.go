//go:build e2e

package generatortest

import (
	"regexp"
	"strings"
	"testing"
)

const (
	repo = "../../../"
	page = "docs/generators.md"
)

// row is a line of the page's table.
type row struct {
	version string
	command string
}

// pageRow returns the row whose first cell is title.
func pageRow(t *testing.T, title string) row {
	t.Helper()
	pattern := regexp.MustCompile(`(?m)^\| ` + regexp.QuoteMeta(title) + " \\| (.+?) \\| `(.+?)` \\|")
	cells := pattern.FindStringSubmatch(read(t, repo+page))
	if cells == nil {
		t.Fatalf("%s has no row for %s", page, title)
	}
	return row{version: cells[1], command: cells[2]}
}

// pageOption returns the option that openapi-generator's target needs for the full document, or "" if it needs none.
func pageOption(t *testing.T, target string) string {
	t.Helper()
	pattern := regexp.MustCompile("(?m)^\\| `" + regexp.QuoteMeta(target) + "` \\| `(.+?)` \\|")
	if cells := pattern.FindStringSubmatch(read(t, repo+page)); cells != nil {
		return cells[1]
	}
	return ""
}

func TestPageNamesTheTestedVersions(t *testing.T) {
	for _, g := range generators {
		if got := pageRow(t, g.title).version; got != g.version {
			t.Errorf("%s: the page says %q, but the test installs %q", g.name, got, g.version)
		}
	}
}

// TestE2EClients in httpapi runs the Go generators. Their rows must agree with it.
func TestPageAgreesWithTheGoGeneratorTests(t *testing.T) {
	test := read(t, repo+"httpapi/openapi_e2e_test.go")
	words := strings.Join(strings.Fields(strings.NewReplacer(`"`, "", ",\n", " ", ", ", " ").Replace(test)), " ")

	oapiCodegen := pageRow(t, "oapi-codegen, for Go")
	withoutFiles, _, _ := strings.Cut(oapiCodegen.command, " -o ")
	if !strings.Contains(words, withoutFiles) || !strings.Contains(withoutFiles, "@v"+oapiCodegen.version+" ") {
		t.Errorf("testStockGenerator does not run %+v", oapiCodegen)
	}

	ogen := pageRow(t, "ogen, for Go")
	if !strings.Contains(words, strings.TrimPrefix(ogen.command, "go ")) {
		t.Errorf("testOgen does not run %s", ogen.command)
	}
	if !strings.Contains(read(t, repo+"httpapi/testdata/ogen/go.mod"), "/ogen v"+ogen.version+"\n") {
		t.Errorf("testOgen does not use ogen %s", ogen.version)
	}
}
