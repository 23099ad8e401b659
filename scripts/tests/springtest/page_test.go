package springtest

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

const repository = "../../../"

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func read(t *testing.T, name string) string {
	t.Helper()
	data, err := os.ReadFile(name)
	must(t, err)
	return string(data)
}

// blocks returns the code blocks of a page whose language matches a regular expression.
func blocks(t *testing.T, page, language string) (code []string) {
	t.Helper()
	block := regexp.MustCompile("(?ms)^```(?:" + language + ")\n(.*?)^```$")
	for _, match := range block.FindAllStringSubmatch(read(t, repository+page), -1) {
		code = append(code, match[1])
	}
	if len(code) == 0 {
		t.Fatalf("%s has no block of %s", page, language)
	}
	return code
}

// Each snippet stands in a file that the tests run. An empty line in a snippet may stand for omitted code.
func TestPageQuotesWhatRuns(t *testing.T) {
	const example = "openapi/spring/example/"
	var sources string
	for _, name := range []string{
		example + "pom.xml",
		example + "shop/src/main/resources/application.yaml",
		example + "shop/src/main/java/shop/Shop.java",
		example + "shop/src/main/java/shop/ColorController.java",
		example + "shop/src/main/java/shop/OrderController.java",
		example + "orders/src/main/resources/application.yaml",
		"scripts/examples/spring.sh",
		"scripts/tests/springtest/testdata/secure.yaml",
		"scripts/tests/springtest/testdata/user.sh",
	} {
		sources += read(t, repository+name)
	}
	withoutLayout := func(code string) string { return strings.Join(strings.Fields(code), " ") }
	for _, block := range blocks(t, "docs/spring.md", "xml|yaml|java|sh") {
		for part := range strings.SplitSeq(block, "\n\n") {
			if !strings.Contains(withoutLayout(sources), withoutLayout(part)) {
				t.Errorf("no test runs this snippet of docs/spring.md:\n%s", part)
			}
		}
	}
}
