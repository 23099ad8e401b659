package repotest

import (
	"bytes"
	"encoding/json"
	"errors"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// A build for Windows would compile every library once more. What breaks one is a name that only Unix has, so
// this checks the types of our own files and of package syscall, and takes the other packages on trust.
func TestClientsBuildForWindows(t *testing.T) {
	if testing.Short() {
		t.Skip("it checks the types of all of witanctl")
	}
	cmd := exec.Command("go", "list", "-deps", "-json=ImportPath,Name,Dir,GoFiles", module+"cmd/witanctl", module+"openapi/client/...")
	cmd.Env, cmd.Stderr = append(os.Environ(), "GOOS=windows", "GOARCH=amd64", "CGO_ENABLED=0"), os.Stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("go list: %v", err)
	}
	missing := regexp.MustCompile(`undefined: |undefined \(type \*?syscall\.|unknown field|redeclared`)
	files, checked := token.NewFileSet(), partialImporter{}
	for dec := json.NewDecoder(bytes.NewReader(out)); dec.More(); { // each package follows its imports
		var p listed
		if err := dec.Decode(&p); err != nil {
			t.Fatal(err)
		}
		ours := strings.HasPrefix(p.ImportPath, module)
		if p.ImportPath == "golang.org/x/sys/unix" {
			t.Errorf("%s is imported for Windows; move its use into a file with the build tag unix", p.ImportPath)
		}
		if !ours && p.ImportPath != "syscall" {
			checked[p.ImportPath] = types.NewPackage(p.ImportPath, p.Name)
			continue
		}
		var sources []*ast.File
		for _, name := range p.GoFiles {
			source, err := parser.ParseFile(files, filepath.Join(p.Dir, name), nil, parser.SkipObjectResolution)
			if err != nil {
				t.Fatal(err)
			}
			sources = append(sources, source)
		}
		config := types.Config{Importer: checked, IgnoreFuncBodies: !ours, Error: func(err error) {
			if ours && missing.MatchString(err.Error()) {
				t.Errorf("with GOOS=windows: %v", err)
			}
		}}
		checked[p.ImportPath], _ = config.Check(p.ImportPath, files, sources, nil)
	}
	if checked[module+"cmd/witanctl"] == nil || checked["syscall"].Scope().Lookup("Handle") == nil {
		t.Error("witanctl was not checked against the system calls of Windows")
	}
}

// partialImporter fails for a package that was not checked. go/types then accepts all names in it.
type partialImporter map[string]*types.Package

func (known partialImporter) Import(path string) (*types.Package, error) {
	if p := known[path]; p == nil || !p.Complete() {
		return p, errors.New("not checked")
	}
	return known[path], nil
}
