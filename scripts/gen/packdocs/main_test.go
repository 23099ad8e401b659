package main

import (
	"io/fs"
	"os"
	"path"
	"strings"
	"testing"
	"testing/fstest"

	"go.yaml.in/yaml/v4"
)

func TestRelink(t *testing.T) {
	source := fstest.MapFS{"docs/README.md": {}, "docs/a.md": {}, "docs/internals/b.md": {}, "README.md": {}, "store/DESIGN.md": {}, "deployments/grafana/witan.json": {}}
	for _, tt := range []struct{ page, text, want string }{
		{"README.md", "[`a`](./docs/a.md#top)", "[`a`](a.md#top)"},
		{"README.md", "[i](docs/README.md)", "[i](index.md)"},
		{"docs/a.md", "[b](internals/b.md) [r](../README.md)", "[b](internals/b.md) [r](README.md)"},
		{"docs/internals/b.md", "[g](../../deployments/grafana)", "[g](../deployments/grafana)"},
		{"docs/a.md", "[s](../store/DESIGN.md#keys)", "[s](" + repository + "/blob/abc/store/DESIGN.md#keys)"},
		{"docs/a.md", "[w](https://example.com) [t](#top) `f[T](x)`\n```\ng[T](y)\n```", "[w](https://example.com) [t](#top) `f[T](x)`\n```\ng[T](y)\n```"},
	} {
		if got, err := relink(source, layouts["package"], "abc", tt.page, []byte(tt.text)); err != nil || string(got) != tt.want {
			t.Errorf("%s: got %s, %v; want %s", tt.page, got, err, tt.want)
		}
	}
	if _, err := relink(source, layouts["package"], "abc", "docs/a.md", []byte("[x](gone.md)")); err == nil {
		t.Error("a link that leads nowhere was accepted")
	}
}

func TestPackagedLinksLeadSomewhere(t *testing.T) {
	for name, place := range layouts {
		dir := t.TempDir()
		if err := pack(os.DirFS("../../.."), place, "abc", dir); err != nil {
			t.Fatal(err)
		}
		packed, links := os.DirFS(dir), 0
		err := fs.WalkDir(packed, ".", func(page string, _ fs.DirEntry, err error) error {
			if err != nil || path.Ext(page) != ".md" {
				return err
			}
			text, err := fs.ReadFile(packed, page)
			for _, m := range codeOrLink.FindAllStringSubmatch(string(text), -1) {
				if strings.HasPrefix(m[0], "](") {
					links++
					if _, err := fs.Stat(packed, path.Join(path.Dir(page), m[1])); err != nil {
						t.Errorf("%s: %s: %v", name, page, err)
					}
				}
			}
			return err
		})
		if err != nil || links == 0 {
			t.Errorf("%s: %d links, %v", name, links, err)
		}
	}
}

// GoReleaser applies a configured mode to every file in a directory, including its scripts.
func TestTarballKeepsTheModes(t *testing.T) {
	var config struct {
		Archives []struct {
			Files []struct {
				Src  string
				Info struct{ Mode int }
			}
		}
	}
	text, err := os.ReadFile("../../../deployments/goreleaser.yml")
	if err != nil {
		t.Fatal(err)
	}
	if err := yaml.Unmarshal(text, &config); err != nil {
		t.Fatal(err)
	}
	copied := config.Archives[0].Files[0]
	if copied.Src != "bin/doc/archive" || copied.Info.Mode != 0 {
		t.Errorf("the tarball has %s with the mode %o, want bin/doc/archive without a mode", copied.Src, copied.Info.Mode)
	}
}
