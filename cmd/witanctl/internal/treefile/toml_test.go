package treefile

import (
	"strings"
	"testing"
)

func TestDeepTOMLIsAnError(t *testing.T) {
	const before = `a.toml|s = ["\"", '\', """a"b"""", '''a'b''''] # "` + "\n"
	for _, line := range []string{
		"a = " + strings.Repeat("[", 5_000_000),
		"a = " + strings.Repeat(`["]",`, 2000),
		"a = " + strings.Repeat("{a=", 2000),
		strings.Repeat(`"a".`, 2000) + "a = 1",
	} {
		if _, err := parseCase(before + line); err == nil || !strings.Contains(err.Error(), "line 2: there are more than 1000 levels") {
			t.Errorf("%.20s: got %.200v", line, err)
		}
	}
}

func TestLongTOMLIsNotDeep(t *testing.T) {
	long := strings.NewReplacer("TEXT", strings.Repeat("[{.", 2000), "ITEMS", strings.Repeat("[1.5],", 2000))
	for _, value := range []string{`"\"TEXT"`, `'TEXT'`, "\"\"\"\"\\\nTEXT\"\"\"", "''''\nTEXT'''", "1 # TEXT", "[ITEMS]"} {
		if _, err := parseCase("a.toml|a = " + long.Replace(value)); err != nil {
			t.Errorf("%q: %v", value, err)
		}
	}
}
