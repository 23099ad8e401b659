package badgerguard

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os/exec"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/util/dirglob"
)

func TestMissingFieldIsNamed(t *testing.T) {
	must(t, checkFields(privateFields))
	for _, path := range []string{"gone", "lc.levels.gone", "vlog.maxFid.gone"} {
		if err := checkFields([]string{"imm", path}); err == nil || !strings.HasSuffix(err.Error(), path) {
			t.Errorf("%s: %v", path, err)
		}
	}
}

// badgerSourceFiles returns the Go files of the version of Badger that go.mod selects.
func badgerSourceFiles(t *testing.T) (files []string) {
	t.Helper()
	dir, err := exec.Command("go", "list", "-m", "-f", "{{.Dir}}", "github.com/dgraph-io/badger/v4").Output()
	must(t, err)
	all, err := dirglob.Glob(strings.TrimSpace(string(dir)), "*.go")
	must(t, err)
	for _, file := range all {
		if !strings.HasSuffix(file, "_test.go") {
			files = append(files, file)
		}
	}
	return files
}

// declarations maps the names of structs and constants to their definitions, and the names of
// functions to their signatures. A receiver counts as the first parameter.
func declarations(t *testing.T, files ...string) map[string]string {
	t.Helper()
	found := map[string]string{}
	for _, file := range files {
		parsed, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.SkipObjectResolution)
		must(t, err)
		ast.Inspect(parsed, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.TypeSpec:
				found[n.Name.Name] = types.ExprString(n.Type)
			case *ast.ValueSpec:
				if len(n.Values) == 1 {
					found[n.Names[0].Name] = types.ExprString(n.Values[0])
				}
			case *ast.FuncDecl:
				found[n.Name.Name] = typesOf(n.Recv) + typesOf(n.Type.Params) + "-> " + typesOf(n.Type.Results)
				return false
			}
			return true
		})
	}
	return found
}

func typesOf(list *ast.FieldList) string {
	if list == nil {
		return ""
	}
	var b strings.Builder
	for _, f := range list.List {
		b.WriteString(strings.Repeat(types.ExprString(f.Type)+" ", max(len(f.Names), 1)))
	}
	return strings.ReplaceAll(b.String(), "badger.", "")
}

// The linker does not compare types, so a change in Badger would corrupt memory.
func TestInternalsMatchBadgerSource(t *testing.T) {
	ours, theirs := declarations(t, "internals.go"), declarations(t, badgerSourceFiles(t)...)
	for _, name := range []string{
		"stopCompactions", "startCompactions", "runCompactDef",
		"targets", "compactionPriority", "keyRange", "compactDef", "bitDelete", "bitValuePointer",
	} {
		if ours[name] == "" || ours[name] != theirs[name] {
			t.Errorf("%s is %q in internals.go and %q in Badger", name, ours[name], theirs[name])
		}
	}
}
