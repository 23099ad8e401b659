// Packdocs copies the pages, and the files that users need beside them, for the packages and the
// archives of a release. It rewrites each link so that it works in the copy: a link to a file that
// is not shipped leads to that file in the repository.
//
// usage, from the root of the repository: go run ./scripts/gen/packdocs COMMIT DIRECTORY
package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/witan-kv/witan/openapi"
)

const repository = "https://github.com/witan-kv/witan"

// shipped lists the files and directories that are copied.
var shipped = []string{
	"README.md", "CHANGELOG.md", "SECURITY.md", "LICENSE", "docs", "openapi/openapi.yaml", "openapi/openapi-app.json",
	"deployments/grafana", "deployments/helm", "deployments/kubernetes", "deployments/prometheus",
}

// layout returns the place of a shipped file in the copy.
type layout func(name string) string

// layouts has the subdirectories of the output. In /usr/share/doc/witan the pages are at the top.
var layouts = map[string]layout{
	"archive": func(name string) string { return name },
	"package": func(name string) string {
		if name == "docs/README.md" {
			return "index.md" // README.md is the project's
		}
		return path.Join(".", strings.TrimPrefix(name, "docs"))
	},
}

// codeOrLink matches code, which stays as it is, or else the target of a link and its fragment.
var codeOrLink = regexp.MustCompile("(?s:```.*?```)|`[^`\n]*`|" + `\]\(([^():#\s]+)(#[^()\s]*)?\)`)

func main() {
	if len(os.Args) != 3 {
		fmt.Fprintln(os.Stderr, "usage: packdocs COMMIT DIRECTORY")
		os.Exit(2)
	}
	for name, place := range layouts {
		if err := pack(os.DirFS("."), place, os.Args[1], filepath.Join(os.Args[2], name)); err != nil {
			fmt.Fprintln(os.Stderr, "packdocs:", err)
			os.Exit(1)
		}
	}
}

// pack copies the shipped files of source to dir.
func pack(source fs.FS, place layout, commit, dir string) (err error) {
	for _, root := range shipped {
		err = errors.Join(err, fs.WalkDir(source, root, func(name string, entry fs.DirEntry, err error) error {
			if err != nil || entry.IsDir() {
				return err
			}
			text, err := fs.ReadFile(source, name)
			if err == nil && path.Ext(name) == ".md" {
				text, err = relink(source, place, commit, name, text)
			} else if name == "openapi/openapi.yaml" {
				text = []byte(openapi.YAML()) // with the version
			}
			if err != nil {
				return err
			}
			return write(filepath.Join(dir, place(name)), text)
		}))
	}
	return err
}

// relink rewrites the relative links of a page. A link that leads nowhere is an error.
func relink(source fs.FS, place layout, commit, page string, text []byte) (_ []byte, err error) {
	text = codeOrLink.ReplaceAllFunc(text, func(match []byte) []byte {
		parts := codeOrLink.FindSubmatch(match)
		if parts[1] == nil {
			return match
		}
		target := path.Join(path.Dir(page), string(parts[1]))
		if _, statErr := fs.Stat(source, target); statErr != nil {
			err = errors.Join(err, fmt.Errorf("%s links to %s, which does not exist", page, target))
		}
		link := repository + "/blob/" + commit + "/" + target
		if slices.ContainsFunc(shipped, func(root string) bool { return strings.HasPrefix(target+"/", root+"/") }) {
			link, _ = filepath.Rel(path.Dir(place(page)), place(target)) // both lie below the same directory
		}
		return fmt.Appendf(nil, "](%s%s)", link, parts[2])
	})
	return text, err
}

func write(name string, text []byte) error {
	if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
		return err
	}
	if filepath.Ext(name) == ".sh" {
		return os.WriteFile(name, text, 0o755)
	}
	return os.WriteFile(name, text, 0o644)
}
