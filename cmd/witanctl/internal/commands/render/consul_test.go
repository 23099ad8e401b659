package render

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// TestRowsOfConsulTable renders each translation of a line of consul-template.
func TestRowsOfConsulTable(t *testing.T) {
	t.Setenv("REGION", "eu")
	values := map[string]string{
		"/app/port": "80", "/app/empty": "", "/app/db/host": "h",
		"/services/web/a": `{"address":"10.0.0.5:80","tags":["v1"],"meta":{"zone":"z"}}`,
		"/services/web/b": `{"address":"10.0.0.6:80","weight":0}`,
	}
	want := map[string]string{
		`{{key "app/port"}}`:                                    "80",
		`{{keyOrDefault "app/empty" "5"}}`:                      "5",
		`{{keyExists "app/port"}}`:                              "true",
		`{{range ls "app"}}{{.Key}}={{.Value}} {{end}}`:         "empty= port=80 ",
		`{{range service "web"}}{{.Address}}:{{.Port}} {{end}}`: "10.0.0.5:80 ",
		`{{range service "v1.web"}}{{.Address}} {{end}}`:        "10.0.0.5 ",
		`{{range service "web"}}{{.ServiceMeta.zone}}{{end}}`:   "z",
		`{{range services}}{{.Name}} {{end}}`:                   "web ",
		`{{env "REGION"}}`:                                      "eu",
		`{{"a,b" \| split "," \| join "+"}}`:                    "a+b",
	}
	page, err := os.ReadFile("../../../../../docs/migrate.md")
	if err != nil {
		t.Fatal(err)
	}
	rows := regexp.MustCompile("(?m)^\\| `({{[^`]+)` \\| `([^`]+)`").FindAllStringSubmatch(string(page), -1)
	if len(rows) != len(want) {
		t.Errorf("the table has %d rows, want %d", len(rows), len(want))
	}
	r := resource{Src: filepath.Join(t.TempDir(), "t")}
	for _, row := range rows {
		if err := os.WriteFile(r.Src, []byte(strings.ReplaceAll(row[2], `\|`, "|")), 0o600); err != nil {
			t.Fatal(err)
		}
		if got, err := r.render(t.Context(), values); err != nil || string(got) != want[row[1]] {
			t.Errorf("%s gives %q, %v; want %q", row[2], got, err, want[row[1]])
		}
	}
}
