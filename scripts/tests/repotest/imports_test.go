package repotest

import (
	"encoding/json"
	"go/ast"
	"go/parser"
	"go/token"
	"io"
	"io/fs"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

const module = "github.com/witan-kv/witan/"

// layers lists the top-level folders from the highest to the lowest. A package may import those of its own layer and of
// lower layers (docs/internals/design.md §2).
var layers = []string{"scripts", "cmd", "httpapi", "cluster", "watch", "store", "openapi", "internal"}

// layerOf returns the position of a package in layers, or -1.
func layerOf(path string) int {
	folder, _, _ := strings.Cut(path, "/")
	return slices.Index(layers, folder)
}

// isServer reports whether a package is a part of the server. Clients share the backup format.
func isServer(path string) bool {
	return matches("httpapi/... cluster/... watch/... store/...", path) && path != "store/backup"
}

const (
	badger     = "github.com/dgraph-io/badger/..."
	dragonboat = "github.com/lni/dragonboat/..."
	chi        = "github.com/go-chi/chi/..."
	utilities  = "internal/util/..."
	noClock    = "the same log must give the same state on every member, at any time"
)

// bans says which libraries a package must not import. A package is named by the end of its path, and "x/..." is x
// and all below it. All matching rows apply.
var bans = []struct{ pkgs, except, libraries, reason string }{
	{"...", "mvcc badgerguard", badger, "the storage engine is hidden below store"},
	{"...", "cluster cluster/internal/... offline peer", dragonboat, "raft is hidden in cluster"},
	{"...", "etcdsnap", "go.etcd.io/bbolt/...", "only etcd's snapshots are databases of bbolt"},
	{"...", "cmd/witanctl/... scripts/... apitest", "go.etcd.io/etcd/client/...", "the server is no client of the v3 API, and does not link etcd's"},
	{"...", "", "apitest", "it is only for tests, and links etcd's client"},
	{"cmd/witanctl/internal/commands/v2/...", "", module + "cmd/witanctl/internal/commands/v3/... go.etcd.io/...", "what serves both APIs stands outside v2 and v3"},
	{"cmd/witanctl/internal/commands/v3/...", "", module + "cmd/witanctl/internal/commands/v2/...", "what serves both APIs stands outside v2 and v3"},
	{"internal/...", "", module + "cmd/... " + module + "httpapi/... " + module + "cluster/... " + module + "watch/... " + module + "store/... " + module + "openapi/...", "every layer may use it, so it uses no layer"},
	{"httpapi/internal/auth/... httpapi/internal/transport/...", "", module + "httpapi/internal/api/...", "the APIs use them, and never the reverse"},
	{"...", "route", chi, "routes stand in one table"},
	{"cluster/...", "peer discovery", "net/http", "in cluster only the peer port and discovery speak HTTP"},
	{"cluster/internal/raftfilter", "", "net os io context", "it has no connections, and never waits"},
	{"cluster/v2auth", "", "time", noClock},
	{"store/...", "", "net net/http math/rand/... crypto/rand", noClock},
	{"watch/...", "", "net net/http os io", "it runs on the goroutine that applies the log, and must never wait"},
}

// matches reports whether a package path matches one of the space-separated patterns.
func matches(patterns, path string) bool {
	return slices.ContainsFunc(strings.Fields(patterns), func(pattern string) bool {
		if prefix, ok := strings.CutSuffix(pattern, "..."); ok {
			return strings.HasPrefix(path+"/", prefix)
		}
		return strings.HasSuffix("/"+path, "/"+pattern)
	})
}

func TestImportsFollowLayers(t *testing.T) {
	for _, p := range packages(t) {
		path := strings.TrimPrefix(p.ImportPath, module)
		if layerOf(path) < 0 {
			t.Errorf("%s is in no layer", path)
		}
		// longarchive runs the stores itself, because members would need weeks to fill an archive.
		isClient := matches("cmd/witanctl/... scripts/...", path) && path != "scripts/internal/longarchive"
		for _, imported := range p.Imports {
			switch own, ok := strings.CutPrefix(imported, module); {
			case !ok:
			case layerOf(own) < layerOf(path):
				t.Errorf("%s must not import %s, which is in a higher layer", path, own)
			case matches(utilities, path) && !matches(utilities, own):
				t.Errorf("%s must not import %s: a utility knows nothing of witan", path, own)
			case isClient && isServer(own):
				t.Errorf("%s must not import %s: it sees the server from outside", path, own)
			}
		}
		for _, imported := range append(p.TestImports, p.XTestImports...) {
			own := strings.TrimPrefix(imported, module)
			// Only members in its own process can share the simulation's clock.
			if matches("scripts/...", path) && path != "scripts/torture/simulation" && matches("httpapi/... cluster/... store/... watch/...", own) {
				t.Errorf("the tests of %s must not import %s: scripts see the server from outside", path, own)
			}
		}
	}
}

func TestImportsOfLibraries(t *testing.T) {
	for _, p := range packages(t) {
		path := strings.TrimPrefix(p.ImportPath, module)
		for _, ban := range bans {
			for _, imported := range p.Imports {
				if matches(ban.pkgs, path) && !matches(ban.except, path) && matches(ban.libraries, imported) {
					t.Errorf("%s must not import %s: %s", path, imported, ban.reason)
				}
			}
		}
	}
}

// A ban would stop applying in silence if the package that it names were moved.
func TestBansNameExistingPackages(t *testing.T) {
	var own, imported []string
	for _, p := range packages(t) {
		own = append(own, strings.TrimPrefix(p.ImportPath, module))
		imported = slices.Concat(imported, []string{p.ImportPath}, p.Imports, p.TestImports, p.XTestImports)
	}
	check := func(patterns string, paths []string) {
		for _, pattern := range strings.Fields(patterns) {
			if !slices.ContainsFunc(paths, func(path string) bool { return matches(pattern, path) }) {
				t.Errorf("%s matches no package", pattern)
			}
		}
	}
	check(utilities, own)
	for _, ban := range bans {
		check(ban.pkgs, own)
		check(ban.except, own)
		check(ban.libraries, imported)
	}
}

// TestGroupingFoldersHaveNoCode covers the folders whose only job is to name a kind of package.
func TestGroupingFoldersHaveNoCode(t *testing.T) {
	for _, folder := range strings.Fields(`cmd/witanctl/internal/commands httpapi/internal/api httpapi/internal/auth
		httpapi/internal/transport internal/util internal/testutil scripts/tests scripts/gen`) {
		entries, err := fs.ReadDir(repo, folder)
		if err != nil {
			t.Fatal(err)
		}
		for _, entry := range entries {
			if !entry.IsDir() {
				t.Errorf("%s/%s belongs in a package below that folder", folder, entry.Name())
			}
		}
	}
}

// TestStoreHasNoClock looks for calls that read the wall clock.
func TestStoreHasNoClock(t *testing.T) {
	for _, p := range packages(t) {
		if !strings.HasPrefix(p.ImportPath+"/", module+"store/") {
			continue
		}
		for _, file := range p.GoFiles {
			fset := token.NewFileSet()
			f := parseFile(t, fset, filepath.Join(p.Dir, file), parser.SkipObjectResolution)
			ast.Inspect(f, func(n ast.Node) bool {
				sel, ok := n.(*ast.SelectorExpr)
				if !ok {
					return true
				}
				if x, ok := sel.X.(*ast.Ident); ok && x.Name == "time" && slices.Contains([]string{"Now", "Since", "Until"}, sel.Sel.Name) {
					t.Errorf("%s: time.%s: %s", fset.Position(n.Pos()), sel.Sel.Name, noClock)
				}
				return true
			})
		}
	}
}

// TestPackageComments requires exactly one package comment in each package.
func TestPackageComments(t *testing.T) {
	for _, p := range packages(t) {
		var commented []string
		for _, file := range p.GoFiles {
			if parseFile(t, token.NewFileSet(), filepath.Join(p.Dir, file), parser.PackageClauseOnly|parser.ParseComments).Doc != nil {
				commented = append(commented, file)
			}
		}
		if len(commented) != 1 {
			t.Errorf("%s has %d package comments %v, want one", strings.TrimPrefix(p.ImportPath, module), len(commented), commented)
		}
	}
}

// TestPackageNamesAreUnique keeps a search for a package's name, and a name in code, unambiguous.
func TestPackageNamesAreUnique(t *testing.T) {
	paths := map[string]string{}
	for _, p := range packages(t) {
		if other, ok := paths[p.Name]; ok && p.Name != "main" {
			t.Errorf("%s and %s have the same name", other, p.ImportPath)
		}
		paths[p.Name] = p.ImportPath
	}
}

func parseFile(t *testing.T, fset *token.FileSet, path string, mode parser.Mode) *ast.File {
	t.Helper()
	f, err := parser.ParseFile(fset, path, nil, mode)
	if err != nil {
		t.Fatal(err)
	}
	return f
}

// listed is what `go list -json` says about a package.
type listed struct {
	ImportPath, Name, Dir                       string
	GoFiles, Imports, TestImports, XTestImports []string
}

// packages lists the module's packages that have Go files beside tests.
func packages(t *testing.T) []listed {
	t.Helper()
	cmd := exec.Command("go", "list", "-pgo=off", "-e", "-json=ImportPath,Name,Dir,GoFiles,Imports,TestImports,XTestImports", module+"...")
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("go list: %v", err)
	}
	var all []listed
	for dec := json.NewDecoder(strings.NewReader(string(out))); ; {
		var p listed
		if err := dec.Decode(&p); err == io.EOF {
			break
		} else if err != nil {
			t.Fatal(err)
		}
		if len(p.GoFiles) > 0 {
			all = append(all, p)
		}
	}
	if len(all) < 5 {
		t.Fatalf("go list found only %d packages", len(all))
	}
	return all
}
