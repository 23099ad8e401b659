package repotest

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

// layers says which of our packages each package may import (docs/internals/design.md §2).
// An import is named by the end of its path. "x/..." is x and all below it. The
// first matching row applies.
var layers = []struct{ pkg, imports, reason string }{
	{"cmd/witan", "cmd/witan/... httpapi/... cluster discovery offline buildinfo writable", "it opens and closes the parts, and handles no request"},
	{"cmd/witan/internal/config", "agefile cluster clusterkey leadrank s3 tlsconn shell spelling internal/service", "it reads settings and starts nothing"},
	{"cmd/witan/internal/command", "config systemd spelling", "it parses and describes commands, and is given their table"},
	{"cmd/witan/internal/provision", "command config offline peer tlsconn clusterkey durable shell", "it writes files and starts no member"},
	{"cmd/witan/internal/recovery", "command config backups memlimit s3 offline store/backup agefile archive durable loneauth shell startindex writable", "it works on files and starts no member"},
	{"cmd/witan/internal/health", "command config doctor tlsconn clusterkey pemfile tlserror", "it is a client of the health routes"},
	{"cmd/witan/internal/backups", "agefile cluster s3 observe durable archive", "it stores backups and does not know their format"},
	{"cmd/witan/internal/fdlimit", "dirglob", "it counts files and descriptors"},
	{"cmd/witan/internal/s3", "pemfile", "it wraps one facility outside witan"},
	{"cmd/witan/internal/...", "", "each wraps one facility outside witan"},
	{"cmd/witanctl/...", "undo v3instance usage sampling cmd/witanctl/... openapi/client/... hedge apierror coord keyrange loneauth doctor internal/service servicelist store/backup agefile durable strictjson shell spelling buildinfo pemfile tlserror clusterkey", "it uses only the public API and the backup format"},

	{"httpapi", "sampling httpapi/internal/... admission audit budget httpserver longpoll observe password v3compat " +
		"cluster auth store watch apierror", "it only connects the parts to a Backend"},
	{"httpapi/internal/v2api", "undo undoapi reauth audit access queryvalue rawvalue reply route search clientconn budget httpserver longpoll observe " +
		"cluster auth store watch apierror wakeup", "it serves keys, and knows no administration"},
	{"httpapi/internal/uses", "coord v2api access queryvalue rawvalue reply route clientconn budget httpserver observe " +
		"cluster store watch apierror wakeup", "it only runs the rules of coord for a request"},
	{"httpapi/internal/services", "largerev coord v2api access queryvalue reply route clientconn budget httpserver observe " +
		"cluster auth store watch apierror internal/service v3instance keyrange v3auth v3kv wakeup", "it only reads keys, and writes those of instances"},
	{"httpapi/internal/nameserver", "services access route internal/service loglimit", "it sees the keys only as services"},
	{"httpapi/internal/relay", "memqueue reply route clientconn budget httpserver apierror", "it passes requests on, and serves none"},
	{"httpapi/internal/grpcserver", "largerev memqueue relay reply route clientconn admission budget httpserver observe apierror v3kv", "members and gateways share it"},
	{"httpapi/internal/v3api", "loglimit sampling largerev keyrange wakeup pipe reauth admission backupslot access reply route audit password apierror cluster store store/backup budget v3kv v3auth v3lockpb v3electionpb", "it knows neither gRPC connections nor JSON"},
	{"httpapi/internal/v3json", "largerev v3api v3http apierror reply route clientconn budget httpserver observe v3kv", "it only encodes the calls of the services"},
	{"httpapi/internal/v3rest", "undo undoapi wakeup largerev keyrange v2api v3api v3http access queryvalue rawvalue reply route search clientconn budget httpserver observe v3kv", "it is a view of the services"},
	{"httpapi/internal/undoapi", "undo access queryvalue reply audit budget httpserver apierror", "v2 and v3 share it"},
	{"httpapi/internal/v3http", "reply route clientconn budget httpserver apierror", "it knows no service"},
	{"httpapi/internal/admin", "v3kv v3auth unified loneauth keyrange internal/service backupslot access console probe reply route apidocs audit httpserver password " +
		"cluster auth store store/backup openapi apierror", "it knows no keys"},
	{"httpapi/internal/clusterreport", "access reply route services cluster doctor internal/service", "it only fetches the answers that doctor judges"},
	{"httpapi/internal/usageapi", "loglimit usage sampling access clientconn grpcserver queryvalue reply route v3http v3rest httpserver cluster store apierror keyrange v3auth", "it only counts keys and requests"},
	{"httpapi/internal/access", "reply route token audit httpserver password auth v3auth store watch loglimit loneauth unified apierror", "all APIs share it"},
	{"httpapi/internal/unified", "auth v3auth keyrange store", "it only translates grants; of store it uses Key"},
	{"httpapi/internal/reply", "route apierror", "members and gateways share it"},
	{"httpapi/internal/backupslot", "admission route apierror", "v2 and v3 share it"},
	{"httpapi/internal/probe", "", "members and gateways share it"},
	{"httpapi/internal/token", "v3auth pemfile startindex", "it knows neither requests nor passwords"},
	{"httpapi/internal/rawvalue", "httpserver", "v2 and v3 share it"},
	{"httpapi/internal/queryvalue", "", "v2 and v3 share it"},
	{"httpapi/internal/memqueue", "budget", "gRPC and HTTP share it"},
	{"httpapi/internal/search", "", "v2 and v3 share it"},
	{"httpapi/internal/rawsocket", "", "it only makes system calls"},
	{"httpapi/internal/clientconn", "rawsocket httpserver reply route apierror", "it serves no request"},
	{"httpapi/internal/console", "", "its page uses only the public API"},
	{"httpapi/witantest", "httpapi cluster buildinfo freeport testseam", "it only connects a member to a test"},
	{"httpapi/internal/apitest", "httpapi gateway tlsconn tlstest cluster clustertest auth v3kv v3auth openapitest poll simtest", "it sees the server as its clients do"},
	{"httpapi/internal/jsontest", "store", "it shares no code with the encoders that it checks"},
	{"httpapi/gateway", "console grpcserver clientconn admission httpserver observe budget tlsconn reply route durable tlserror apierror", "it sees members from outside"},
	{"httpapi/longpoll", "rawsocket sampling clientconn httpserver tlsconn store watch", "it moves events from watchers to connections"},
	{"httpapi/admission", "httpserver reply route apierror", "members and gateways share it"},
	{"httpapi/observe", "httpserver reply route", "members and gateways share it"},
	{"httpapi/httpserver", "memqueue budget probe reply route apierror store v3compat", "members and gateways share it; only the released WriteError and New name store and v3compat"},
	{"httpapi/tlsconn", "rawsocket clusterkey durable pemfile tlserror lastaddr", "it does not know what connections carry"},
	{"httpapi/...", "", "it does not depend on the rest of the server"},

	{"cluster/clustertest", "cluster offline datadir simtest poll", "tests use the public API; datadir only names the reserve"},
	{"cluster/internal/nodetest", "simtest cluster clustertest datadir store v3kv poll", "it is only for tests"},
	{"cluster/discovery", "cluster", "it finds members before there is a Node"},
	{"cluster", "leadrank usage sampling cluster/internal/... offline peer auth store watch v3kv v3auth archive lastaddr", "httpapi uses it, not the other way round"},
	{"cluster/offline", "bootstrap membership v2groups raftgroup groupstore raftlog datadir peer auth store store/backup store/flat proposal durable dirglob strictjson groupid v3group etcdsnap v3auth startindex storefiles pipe archive keyrange largerev timeindex", "it needs no Node"},
	{"cluster/internal/startup", "authlease bootstrap datadir groupid groupset hashcheck healthlog leadership lifecycle membership metrics peerhandler replica startindex upgrade offline peer store store/flat wakeup", "it returns finished parts, and serves no request"},
	{"cluster/internal/peerhandler", "sampling catchup authlease datadir groupid groupset hashcheck lifecycle membership replica upgrade peer store", "it serves other members, and starts nothing"},
	{"cluster/internal/hashcheck", "datadir groupid groupset lifecycle membership replica wakeup", "it only compares; startup stops the member"},
	{"cluster/internal/groupset", "coord service pipe wakeup catchup authlease datadir groupid groupstore leadership lifecycle membership metrics raftgroup raftlog replica sweeper upgrade v2groups v3group strictjson v3kv store store/backup archive", "it knows neither the peer port nor the order of the start"},
	{"cluster/internal/etcdsnap", "v3auth store/backup store/flat", "it only reads or writes a file; of store/flat it uses the limits"},
	{"cluster/internal/metrics", "leadrank catchup membership v2groups v3group raftgroup proposal replica peer watch flatwatch healthlog", "it only observes"},
	{"cluster/internal/bootstrap", "healthlog membership datadir lifecycle peer groupid tlserror", "it chooses an identity before stores are open"},
	{"cluster/internal/healthlog", "membership replica lifecycle peer datadir linkfault shell tlserror", "it only observes"},
	{"cluster/internal/leadership", "leadrank membership replica peer", "it knows no keys"},
	{"cluster/internal/upgrade", "membership peer", "it needs only the meta group and the handshake"},
	{"cluster/internal/authlease", "membership replica lifecycle auth v3auth strictjson", "it needs only the meta group"},
	{"cluster/internal/membership", "leadrank replica raftlog datadir lifecycle peer auth v3auth v3kv strictjson groupid", "it knows no keys; of v3kv it uses an error"},
	{"cluster/internal/v3group", "raftgroup proposal replica store store/flat flatwatch v3kv", "it knows no members, and leaves the meaning of requests to the store"},
	{"cluster/internal/sweeper", "v2groups coord store wakeup", "it only proposes deletes, as a client could"},
	{"cluster/internal/v2groups", "coord raftgroup proposal replica store watch envelope groupid", "it knows no members"},
	{"cluster/internal/raftgroup", "groupclock proposal replica groupid store envelope wakeup", "it knows no keys; of store it uses the errors and ReclaimOptions"},
	{"cluster/internal/catchup", "groupid wakeup", "it is told how far the members are, and asks nobody"},
	{"cluster/internal/groupclock", "replica envelope", "it only proposes advances"},
	{"cluster/internal/proposal", "groupclock replica peer envelope reauth strictjson", "it knows only the envelopes of commands"},
	{"cluster/internal/replica", "raftlog groupid", "it does not know what entries mean"},
	{"cluster/internal/groupstore", "raftlog datadir peer store groupid testseam", "it works before any replica runs"},
	{"cluster/internal/raftlog", "datadir peer store durable dirglob groupid testseam", "it does not know what entries mean"},
	{"cluster/internal/datadir", "auth v3auth durable dirglob strictjson writable groupid testseam", "it opens neither the log nor a store"},
	{"cluster/internal/groupid", "", "it only names groups"},
	{"cluster/internal/lifecycle", "", "every part of a member may ask for the phase"},
	{"cluster/peer", "leadrank sampling raftfilter archive lastaddr linkfault wakeup", "it connects members, and leaves the rules for raft messages to raftfilter"},
	{"cluster/internal/raftfilter", "", "it maps raft messages to raft messages"},
	{"cluster/auth", "store strictjson", "it is a deterministic table; of store it uses Key"},

	{"watch", "watch/internal/hub store", "it needs only events, keys and the history"},
	{"watch/flatwatch", "largerev keyrange wakeup watch/internal/hub store/flat v3kv", "it needs only events and the history"},
	{"watch/internal/hub", "wakeup", "it knows neither events nor keys"},

	{"store", "usage store/... envelope apierror storefiles", "it returns what happened and calls nothing above it"},
	{"store/flat", "usage largerev keyrange store store/backup replicated mvcc wire envelope", "it returns what happened and calls nothing above it"},
	{"store/internal/replicated", "snapshot mvcc badgerguard wire durable envelope storefiles", "it does not know what keys, values and commands mean"},
	{"store/internal/lasting", "wire", "it knows paths and indexes, and no database"},
	{"store/internal/treekey", "mvcc wire", "it is only a format"},
	{"store/internal/snapshot", "mvcc wire", "it is only a format"},
	{"store/internal/mvcc", "badgerguard wire", "it does not know the rules of the tree"},
	{"store/internal/badgerguard", "wire durable dirglob storefiles testseam", "it does not know what keys mean"},
	{"store/backup", "wire", "tools read backups without a database"},
	{"store/internal/stall", "", "it is only for tests"},
	{"store/internal/sparse", "", "it is only for tests"},
	{"store/internal/wire", "", "it knows only bytes"},

	{"openapi", "buildinfo", "it is a document, with witan's version"},
	{"openapi/client/...", "openapi/client/... hedge coord internal/service servicelist freeport poll launch", "a program that imports the client gets nothing of the server"},
	{"openapi/openapitest", "openapi", "it compares traffic with the document"},
	{"internal/doctor", "internal/service buildinfo linkfault loneauth shell tlserror", "witanctl and members share it, and it knows only public answers"},
	{"internal/usage", "", "it only sums what a store tells it"},
	{"internal/sampling", "usage", "it only sums what the APIs tell it"},
	{"internal/coord", "", "clients and members share it, so it knows keys only as an interface"},
	{"internal/apierror", "", "it knows no wire format"},
	{"internal/v3kv", "apierror", "it only declares the boundary between the v3 API and a member"},
	{"internal/largerev", "", "it only declares how a large revision is read"},
	{"internal/v3auth", "keyrange strictjson", "it is a deterministic table"},
	{"internal/servicelist", "hedge internal/service", "it only fetches lists"},
	{"internal/service/v3instance", "internal/service", "it only judges a value"},
	{"internal/service", "", "it is only a format"},
	{"internal/durable", "", "it knows only files"},
	{"internal/storefiles", "durable", "it opens no database"},
	{"internal/origin", "", "members and clients share it"},
	{"internal/formats", "", "it is a list of numbers"},
	{"internal/etcdversion", "", "it knows only version numbers"},
	{"internal/strictjson", "", "it knows only JSON"},
	{"internal/startindex", "", "it only chooses a number"},
	{"internal/keyrange", "", "it knows only bytes"},
	{"internal/hedge", "", "it only repeats a function"},
	{"internal/pipe", "", "it is only a goroutine"},
	{"internal/leadrank", "", "it only compares reports, and moves no leader"},
	{"internal/beat", "", "it knows only the clock"},
	{"internal/changelist", "", "it only describes what the store lists"},
	{"internal/timeindex", "", "it sees a history only as indexes with times"},
	{"internal/moment", "", "it knows only times, and reads no clock"},
	{"internal/wakeup", "", "it is only a channel"},
	{"internal/reauth", "", "it is only a key of contexts"},
	{"internal/envelope", "", "it is only a type"},
	{"internal/undo", "", "members and witanctl share it, and give it the keys"},
	{"internal/shell", "", "it knows only words"},
	{"internal/loneauth", "", "it knows only words"},
	{"internal/testseam", "", "it is only variables"},
	{"internal/spelling", "", "it knows only words"},
	{"internal/buildinfo", "", "it knows only this program"},
	{"internal/loglimit", "", "it only counts"},
	{"internal/writable", "shell", "it knows only permissions"},
	{"internal/dirglob", "", "it knows only file names"},
	{"internal/archive", "agefile pipe strictjson wakeup", "it does not know what snapshots and entries mean"},
	{"internal/archive/archivetest", "", "it is only for tests"},
	{"internal/agefile", "", "it knows only keys and streams"},
	{"internal/clusterkey", "formats pemfile strictjson", "it signs certificates and makes no connection"},
	{"internal/pemfile", "", "it knows only the formats"},
	{"internal/tlserror", "", "it only explains"},
	{"internal/simtest", "memnet freeport testseam", "it knows nothing of witan"},
	{"internal/memnet", "", "it knows only connections"},
	{"internal/settinglog", "", "it only adjusts a logger"},
	{"internal/poll", "", "it only waits"},
	{"internal/launch", "poll", "it knows only processes"},
	{"internal/unixsocket", "", "it knows only sockets and their URLs"},
	{"internal/freeport", "", "it knows only sockets"},

	{"scripts/torture", "scenario report", "it only reads the command line"},
	{"scripts/torture/scenario/drill", "scripts/torture/... scripts/internal/... freeport launch", "it also runs programs that are no members"},
	{"scripts/torture/scenario/livedin", "scripts/torture/... scripts/internal/... freeport launch shell clusterkey", "it also runs Prometheus and the shell of an operator"},
	{"scripts/torture/scenario/...", "scripts/torture/... scripts/internal/...", "it combines workloads and faults"},
	{"scripts/torture/fault", "workload harness report scripts/torture/internal/... scripts/internal/...", "it knows no scenario"},
	{"scripts/torture/workload", "harness scripts/torture/internal/... scripts/internal/... openapi/client recipe", "clients do not know the faults"},
	{"scripts/torture/harness", "report scripts/torture/internal/... scripts/internal/... clusterkey", "all scenarios share it"},
	{"scripts/torture/report", "check history procs", "it only presents results"},
	{"scripts/torture/internal/...", "history secure openapi/client", "it does not know how a run is organised"},
	{"scripts/internal/procs", "links secure freeport launch", "bench, conformance and torture share it"},
	{"scripts/internal/longarchive", "archive envelope store store/flat", "it runs the stores itself, because members would need weeks"},
	{"scripts/bench", "longarchive procs secure freeport store/backup internal/coord", "it sees the server from outside, and fills large stores and queues from a backup"},
	{"scripts/...", "openapi/... procs freeport", "scripts see the server from outside"},
}

// anyLayer has the packages that every layer may import.
const anyLayer = "internal/beat internal/changelist internal/moment internal/timeindex internal/formats internal/etcdversion internal/origin internal/settinglog internal/unixsocket"

const (
	badger     = "github.com/dgraph-io/badger/..."
	dragonboat = "github.com/lni/dragonboat/..."
	chi        = "github.com/go-chi/chi/..."
	noClock    = "the same log must give the same state on every member, at any time"
)

// bans says which libraries a package must not import. All matching rows apply.
var bans = []struct{ pkgs, except, libraries, reason string }{
	{"...", "mvcc badgerguard", badger, "the storage engine is hidden below store"},
	{"...", "cluster cluster/internal/... offline peer", dragonboat, "raft is hidden in cluster"},
	{"...", "etcdsnap", "go.etcd.io/bbolt/...", "only etcd's snapshots are databases of bbolt"},
	{"...", "cmd/witanctl/... scripts/... apitest", "go.etcd.io/etcd/client/...", "the server is no client of the v3 API, and does not link etcd's"},
	{"...", "", "apitest", "it is only for tests, and links etcd's client"},
	{"cmd/witanctl/internal/v2/...", "", module + "cmd/witanctl/internal/v3/... go.etcd.io/...", "what serves both APIs stands outside v2 and v3"},
	{"cmd/witanctl/internal/v3/...", "", module + "cmd/witanctl/internal/v2/...", "what serves both APIs stands outside v2 and v3"},
	{"internal/...", "", module + "cmd/... " + module + "httpapi/... " + module + "cluster/... " + module + "watch/... " + module + "store/... " + module + "openapi/...", "every layer may use it, so it uses no layer"},
	{"...", "route", chi, "routes stand in one table"},
	{"cluster/...", "peer discovery", "net/http", "in cluster only the peer port and discovery speak HTTP"},
	{"cluster/internal/raftfilter", "", "net os io context", "it has no connections, and never waits"},
	{"cluster/auth", "", "time", noClock},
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
		allowed, reason := "", "add a row for it to layers"
		for _, row := range layers {
			if matches(row.pkg, path) {
				allowed, reason = row.imports, row.reason
				break
			}
		}
		for _, imported := range p.Imports {
			if own, ok := strings.CutPrefix(imported, module); ok && !matches(allowed+" "+anyLayer, own) {
				t.Errorf("%s must not import %s: %s", path, own, reason)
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
		if other, ok := paths[p.Name]; ok && p.Name != "main" && p.Name != "witantest" { // the client's must not link the server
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
