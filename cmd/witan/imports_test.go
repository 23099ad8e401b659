package main

import (
	"encoding/json"
	"go/ast"
	"go/parser"
	"go/token"
	"io"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

const module = "github.com/witan-kv/witan/"

// room is what the packages below a path may know (style A1, design §2).
type room struct {
	ours   []string          // our packages it may import
	not    map[string]string // other packages it must not import, with the reason; "x/" is x and all below
	reason string            // why ours is what it is
}

const (
	noRaft  = "raft is the business of cluster"
	noStore = "only store knows what the tree is kept in"
	noHTTP  = "only httpapi, the peer port and discovery speak HTTP"
	noClock = "the same log must give the same tree on every member at any time; times come in commands"
	noIO    = "it runs on the goroutine that applies the log and must never wait"
)

const (
	badger     = "github.com/dgraph-io/badger/"
	dragonboat = "github.com/lni/dragonboat/"
)

func rooms() map[string]room {
	return map[string]room{
		"cmd/witan": {
			ours:   []string{"cluster/offline", "cmd/witan/internal/s3", "cmd/witan/internal/workdir", "httpapi", "httpapi/audit", "httpapi/observe", "httpapi/tracing", "cluster", "cluster/discovery", "httpapi/gateway", "httpapi/tlsconn", "httpapi/admission", "httpapi/httpserver"},
			not:    map[string]string{badger: noStore, dragonboat: noRaft},
			reason: "the command opens and closes; what a request does is decided below",
		},
		"cmd/witanctl": {
			ours:   []string{"store/backup", "openapi/client", "openapi/client/api", "openapi/client/recipe"},
			reason: "it uses the public API only",
		},
		"cmd/witan/internal/config":   {ours: []string{"cluster", "httpapi/tlsconn"}, reason: "it reads settings and starts nothing"},
		"cmd/witan/internal/backups":  {ours: []string{"cluster", "httpapi/observe", "internal/durable"}, reason: "it stores backups and does not know their format"},
		"cmd/witan/internal/fdlimit":  {reason: "it counts file descriptors"},
		"cmd/witan/internal/memlimit": {reason: "it knows only the kernel and the Go runtime"},
		"cmd/witan/internal/systemd":  {reason: "it knows only systemd"},
		"cmd/witan/internal/workdir":  {reason: "it must be initialized before all else"},
		"cmd/witan/internal/s3":       {reason: "it stores files and need not know what is in them"},
		"httpapi": {
			ours:   []string{"store/backup", "httpapi/admission", "cluster", "store", "watch", "openapi", "cluster/auth", "httpapi/audit", "httpapi/password", "httpapi/observe", "httpapi/longpoll", "httpapi/budget", "httpapi/httpserver", "httpapi/apidocs", "httpapi/v3compat"},
			not:    map[string]string{badger: noStore, dragonboat: noRaft},
			reason: "it knows a member by its Backend interface and the types in it",
		},
		"httpapi/apidocs":  {reason: "it serves files"},
		"httpapi/v3compat": {reason: "it knows a member or a gateway by its http.Handler only"},
		"httpapi/budget":   {reason: "it counts bytes and need not know of what"},
		"httpapi/tlsconn":  {reason: "it encrypts connections and need not know what they carry"},
		"httpapi/longpoll": {
			ours:   []string{"httpapi/tlsconn", "store", "watch", "httpapi/httpserver"},
			not:    map[string]string{badger: noStore, dragonboat: noRaft, "github.com/go-chi/": "it serves requests through one http.Handler"},
			reason: "it moves events from watchers to connections and need not know what they mean",
		},
		"httpapi/httpserver": {
			ours:   []string{"store", "httpapi/budget", "httpapi/v3compat"},
			not:    map[string]string{badger: noStore, dragonboat: noRaft, "github.com/go-chi/": "it has no routes"},
			reason: "it serves members and gateways alike; of store it knows Error",
		},
		"httpapi/observe": {ours: []string{"httpapi/httpserver"}, reason: "it observes members and gateways alike"},
		"httpapi/tracing": {reason: "it sends spans and need not know of what"},
		"httpapi/admission": {
			ours:   []string{"httpapi/httpserver", "store"},
			reason: "it counts requests for members and gateways alike; of store it knows Error",
		},
		"httpapi/gateway": {
			ours:   []string{"httpapi/admission", "httpapi/budget", "httpapi/httpserver", "httpapi/observe", "store", "httpapi/tlsconn"},
			not:    map[string]string{badger: noStore, dragonboat: noRaft},
			reason: "it sees members from outside, as clients do; of store it knows Error",
		},
		"cluster": {
			ours:   []string{"cluster/offline", "cluster/internal/datadir", "cluster/internal/raftlog", "cluster/internal/groupstore", "cluster/internal/bootstrap", "cluster/internal/authlease", "cluster/internal/membership", "store/backup", "cluster/internal/metrics", "cluster/internal/healthlog", "cluster/internal/leadership", "cluster/internal/keyspace", "cluster/internal/groupclock", "cluster/internal/proposal", "cluster/internal/replica", "cluster/internal/lifecycle", "store", "watch", "cluster/peer", "cluster/auth"},
			not:    map[string]string{badger: noStore, "net/http": noHTTP, "github.com/go-chi/": noHTTP},
			reason: "it makes one store many and is used by httpapi, never the other way round",
		},
		"cluster/auth": {
			ours:   []string{"store"},
			not:    map[string]string{badger: noStore, dragonboat: noRaft, "net/http": noHTTP, "time": noClock},
			reason: "it is a deterministic table; of store it knows Key",
		},
		"httpapi/audit":    {reason: "it writes lines and need not know what they mean"},
		"httpapi/password": {reason: "it compares passwords with hashes and need not know whose they are"},
		"cluster/peer": {
			not:    map[string]string{badger: noStore, "github.com/go-chi/": noHTTP},
			reason: "it moves bytes between members and need not know what they mean",
		},
		"cluster/internal/lifecycle": {
			not:    map[string]string{badger: noStore, "net/http": noHTTP},
			reason: "every part of a member may ask for its phase",
		},
		"cluster/internal/datadir": {
			ours:   []string{"cluster/auth"},
			not:    map[string]string{badger: noStore, "net/http": noHTTP},
			reason: "it opens neither the log nor a store",
		},
		"cluster/internal/raftlog": {
			ours:   []string{"store", "cluster/peer", "cluster/internal/datadir"},
			not:    map[string]string{badger: noStore, "net/http": noHTTP},
			reason: "it does not know what log entries mean",
		},
		"cluster/internal/groupstore": {
			ours:   []string{"store", "cluster/peer", "cluster/internal/datadir", "cluster/internal/raftlog"},
			not:    map[string]string{badger: noStore, "net/http": noHTTP},
			reason: "it works before any replica runs",
		},
		"cluster/offline": {
			ours:   []string{"store", "store/backup", "cluster/auth", "cluster/peer", "cluster/internal/bootstrap", "cluster/internal/datadir", "cluster/internal/groupstore", "cluster/internal/keyspace", "cluster/internal/membership", "cluster/internal/proposal", "cluster/internal/raftlog"},
			not:    map[string]string{badger: noStore, "net/http": noHTTP},
			reason: "it needs no Node",
		},
		"cluster/internal/replica": {
			ours:   []string{"cluster/internal/raftlog"},
			not:    map[string]string{badger: noStore, "net/http": noHTTP},
			reason: "it does not know what log entries mean",
		},
		"cluster/internal/proposal": {
			ours:   []string{"store", "cluster/peer", "cluster/internal/replica"},
			not:    map[string]string{badger: noStore, "net/http": noHTTP},
			reason: "it knows one key group and no watchers",
		},
		"cluster/internal/groupclock": {
			ours:   []string{"store", "cluster/internal/proposal", "cluster/internal/replica"},
			not:    map[string]string{badger: noStore, "net/http": noHTTP},
			reason: "it only proposes advances",
		},
		"cluster/internal/keyspace": {
			ours:   []string{"store", "watch", "cluster/internal/groupclock", "cluster/internal/proposal", "cluster/internal/replica"},
			not:    map[string]string{badger: noStore, "net/http": noHTTP},
			reason: "it knows keys and groups, and nothing of members",
		},
		"cluster/internal/leadership": {
			ours:   []string{"cluster/internal/membership", "cluster/peer", "cluster/internal/replica"},
			not:    map[string]string{badger: noStore, "net/http": noHTTP},
			reason: "it moves leaders and knows no keys",
		},
		"cluster/internal/healthlog": {
			ours:   []string{"cluster/internal/membership", "cluster/peer", "cluster/internal/lifecycle", "cluster/internal/replica"},
			not:    map[string]string{badger: noStore, "net/http": noHTTP},
			reason: "it only observes",
		},
		"cluster/internal/metrics": {
			ours:   []string{"cluster/internal/membership", "watch", "cluster/peer", "cluster/internal/keyspace", "cluster/internal/replica"},
			not:    map[string]string{badger: noStore, "net/http": noHTTP},
			reason: "it only observes",
		},
		"cluster/internal/membership": {
			ours:   []string{"cluster/auth", "cluster/peer", "cluster/internal/datadir", "cluster/internal/lifecycle", "cluster/internal/raftlog", "cluster/internal/replica"},
			not:    map[string]string{badger: noStore, "net/http": noHTTP},
			reason: "it knows members and no keys",
		},
		"cluster/internal/authlease": {
			ours:   []string{"cluster/auth", "cluster/internal/lifecycle", "cluster/internal/membership", "cluster/internal/replica"},
			not:    map[string]string{badger: noStore, "net/http": noHTTP},
			reason: "it needs only the meta group",
		},
		"cluster/internal/bootstrap": {
			ours:   []string{"cluster/peer", "cluster/internal/datadir", "cluster/internal/healthlog", "cluster/internal/lifecycle", "cluster/internal/membership"},
			not:    map[string]string{badger: noStore, "net/http": noHTTP},
			reason: "it decides on an identity without raft or stores",
		},
		"cluster/discovery": {
			ours:   []string{"cluster"},
			not:    map[string]string{badger: noStore, dragonboat: noRaft, "github.com/go-chi/": noHTTP},
			reason: "it finds members before there is a node; of cluster it knows Peer and how ids are made",
		},
		"cluster/clustertest": {
			ours:   []string{"cluster/offline", "cluster", "store", "watch", "internal/freeport"},
			not:    map[string]string{badger: noStore, dragonboat: noRaft},
			reason: "tests drive members through what cluster exports",
		},
		"store/internal/snapshot": {ours: []string{"store/internal/mvcc", "store/internal/wire"}, reason: "it encodes versions and does not know what they mean"},
		"store": {
			ours:   []string{"store/internal/snapshot", "store/backup", "store/internal/mvcc", "store/internal/badgerguard", "store/internal/wire"},
			not:    storeBans(badger),
			reason: "it is pure: it returns what happened and calls nobody",
		},
		"store/internal/mvcc": {
			ours:   []string{"store/internal/badgerguard", "store/internal/wire"},
			not:    storeBans(),
			reason: "it keeps versions and does not know the rules of the tree",
		},
		"store/internal/badgerguard": {ours: []string{"store/internal/wire"}, not: storeBans(), reason: "it knows Badger's files, not what the keys mean"},
		"store/internal/wire":        {not: storeBans(badger), reason: "it knows bytes only"},
		"store/backup":               {ours: []string{"store/internal/wire"}, not: storeBans(badger), reason: "tools read backups without a database"},
		"watch": {
			ours:   []string{"store"},
			not:    map[string]string{badger: noStore, dragonboat: noRaft, "net": noIO, "net/http": noIO, "os": noIO, "io": noIO},
			reason: "of store it knows types only: events, keys, errors, and what is asked of the history",
		},
		"openapi": {reason: "it is a document"},
		"openapi/client": {
			ours:   []string{"openapi/client", "openapi/client/api", "internal/freeport"},
			reason: "a program that imports the client gets nothing of the server",
		},
		"internal/durable":    {reason: "it knows files only"},
		"internal/freeport":   {reason: "it knows sockets only"},
		"openapi/openapitest": {ours: []string{"openapi"}, reason: "it compares the document with what it is shown"},
		"scripts": {
			ours:   []string{"internal/freeport", "openapi", "openapi/openapitest", "openapi/client", "scripts/internal/procs", "scripts/internal/links", "scripts/internal/secure"},
			reason: "scripts see the server from outside, as users do",
		},
	}
}

// storeBans returns the imports that no package in or below store may have, and the given ones.
func storeBans(storage ...string) map[string]string {
	bans := map[string]string{
		dragonboat: noRaft, "net": noHTTP, "net/http": noHTTP, "math/rand": noClock, "math/rand/v2": noClock, "crypto/rand": noClock,
	}
	for _, path := range storage {
		bans[path] = "only mvcc and badgerguard know what the tree is kept in"
	}
	return bans
}

// listed is what `go list -json` says of a package.
type listed struct {
	ImportPath, Dir  string
	Imports, GoFiles []string
}

// TestImports keeps the rooms apart.
func TestImports(t *testing.T) {
	rules := rooms()
	for _, p := range packages(t) {
		path := strings.TrimPrefix(p.ImportPath, module)
		r, ok := rules[roomOf(rules, path)]
		if !ok {
			t.Errorf("%s is in no room: say in this test what it may import", path)
			continue
		}
		for _, imported := range p.Imports {
			if own, isOurs := strings.CutPrefix(imported, module); isOurs {
				if own != "internal/durable" && !slices.Contains(r.ours, own) && !sameScript(path, own) {
					t.Errorf("%s must not import %s: %s", path, own, r.reason)
				}
				continue
			}
			for banned, why := range r.not {
				if imported == banned || strings.HasSuffix(banned, "/") && strings.HasPrefix(imported+"/", banned) {
					t.Errorf("%s must not import %s: %s", path, imported, why)
				}
			}
		}
	}
}

// sameScript reports whether two packages belong to one program under scripts or cmd.
func sameScript(a, b string) bool {
	as, bs := strings.Split(a, "/"), strings.Split(b, "/")
	return (as[0] == "scripts" || as[0] == "cmd") && len(as) > 1 && len(bs) > 1 && slices.Equal(as[:2], bs[:2])
}

// roomOf returns the longest path with rules that path is or lies below.
func roomOf(rules map[string]room, path string) string {
	for ; path != "."; path = filepath.Dir(path) {
		if _, ok := rules[path]; ok {
			return path
		}
	}
	return ""
}

// TestStoreHasNoClock looks for the functions that read one.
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

// TestPackageComments wants every package explained, in one place.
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

func parseFile(t *testing.T, fset *token.FileSet, path string, mode parser.Mode) *ast.File {
	t.Helper()
	f, err := parser.ParseFile(fset, path, nil, mode)
	if err != nil {
		t.Fatal(err)
	}
	return f
}

// packages lists the module's packages that have Go files beside tests.
func packages(t *testing.T) []listed {
	t.Helper()
	cmd := exec.Command("go", "list", "-e", "-json=ImportPath,Dir,Imports,GoFiles", module+"...")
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
