package releasetest

import (
	"encoding/json"
	"flag"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"filippo.io/age"

	"github.com/witan-kv/witan/internal/testutil/freeport"
	"github.com/witan-kv/witan/scripts/internal/procs"
)

var record = flag.String("record", "", "the release whose samples TestRecord writes")

// TestRecord writes the samples of a new release with that release's own binaries.
func TestRecord(t *testing.T) {
	if *record == "" {
		t.Skip("needs -record COMMIT")
	}
	all := releases(t, "data")
	i := slices.IndexFunc(all, func(r release) bool { return r.commit == *record })
	if i < 0 {
		t.Fatalf("%s is not in scripts/releases.txt", *record)
	}
	r := all[i]
	must(t, os.Mkdir(r.file(""), 0o755)) // fails if it has samples
	bin := r.build(t)
	witan := filepath.Join(bin, "witan")
	for _, d := range directories {
		m := newMember(t, witan, d.groups, d.flags...)
		if d.name == restored.name {
			restore(t, witan, r.file("backup"), m)
			start(t, m)
		} else {
			start(t, m)
			addAndRemoveMember(t, m)
			fill(t, r, m)
		}
		if d.name == clean.name {
			recordFiles(t, r, m, filepath.Join(bin, "witanctl"))
			if r.has("exports") {
				recordExports(t, r, m, bin)
			}
		}
		if d.name != restored.name { // goes into Badger's value log, and is too large for a sample dump
			succeed(t, m, "PUT", "/v2/keys/_huge", "value="+strings.Repeat("7", 1<<20))
			if r.has("v3") {
				succeed(t, m, "PUT", "/v3/keys/_huge", strings.Repeat("7", 1<<20))
			}
		}
		save(t, r.file(d.name+".txt"), answers(t, r, d, m))
		if d.name == killed.name {
			succeed(t, m, "PUT", "/v2/keys/_unflushed", "value=1")
			if r.has("v3") {
				succeed(t, m, "PUT", "/v3/keys/_unflushed", "1")
			}
			must(t, m.Kill())
		} else {
			must(t, m.Stop())
		}
		pack(t, m.DataDir, r.file(d.name+".tar.zst"))
	}
	if r.has("version3") {
		recordRenumbered(t, r, witan)
		recordTrimmed(t, r, witan)
	}
	if r.has("keyed") {
		recordKeyed(t, r, bin)
	}
	if r.has("lasting") {
		recordLasting(t, r, bin)
		recordClientFiles(t, r, bin)
	}
	if r.has("forget") {
		recordForget(t, r, witan)
	}
	if r.has("markers") {
		recordRefusedRestore(t, r, witan)
	}
	if r.has("guarded") {
		recordGuarded(t, r, witan)
	}
	if r.has("libraries") {
		recordLibraryCaches(t, r, witan)
	}
	if r.has("version6") {
		recordDirChecks(t, r, witan)
	}
	if r.has("switched") {
		recordSwitched(t, r, bin)
	}
	if r.has("awaiting") {
		recordAwaiting(t, r, witan)
	}
	if r.has("origin") {
		recordGateway(t, r, witan)
	}
	if r.has("drains") {
		recordDrains(t, r, witan)
	}
}

func save(t *testing.T, file, content string) {
	t.Helper()
	must(t, os.WriteFile(file, []byte(content), 0o644))
}

// addAndRemoveMember puts membership changes into the meta group.
func addAndRemoveMember(t *testing.T, m *procs.Member) {
	t.Helper()
	var added struct{ ID string }
	must(t, json.Unmarshal([]byte(succeed(t, m, "POST", "/v2/members", `{"peerURLs":["http://`+freeport.Address(t)+`"]}`)), &added))
	succeed(t, m, "PUT", "/v2/members/"+added.ID, `{"peerURLs":["http://`+freeport.Address(t)+`"]}`)
	succeed(t, m, "DELETE", "/v2/members/"+added.ID, "")
}

// recordFiles saves what users keep outside a data directory.
func recordFiles(t *testing.T, r release, m *procs.Member, witanctl string) {
	t.Helper()
	save(t, r.file("backup"), succeed(t, m, "GET", "/v2/backup", ""))
	if !r.has("witanctl") {
		return
	}
	save(t, r.file("dump.txt"), dumped(t, r, m))
	for file, flags := range map[string][]string{"dump.json": nil, "dump.yaml": {"--yaml"}} {
		dump, _ := run(t, witanctl, append([]string{"dump", "--no-sync", "-C", m.Client, "-u", "root:pw"}, flags...)...)
		save(t, r.file(file), dump)
	}
	run(t, witanctl, mirrorArgs(m, r.file("mirror.json"))...)
	if !r.has("v3") {
		return
	}
	save(t, r.file("dump-v3.txt"), v3Dumped(t, m))
	for file, flags := range map[string][]string{"dump-v3.json": nil, "dump-v3.yaml": {"--yaml"}} {
		dump, _ := run(t, witanctl, append([]string{"v3", "dump", "--endpoints", m.Client, "--user", "root:pw"}, flags...)...)
		save(t, r.file(file), dump)
	}
	run(t, witanctl, "snapshot", "save", r.file("snapshot"), "--endpoints", m.Client, "--user", "root:pw")
	for _, mirror := range v3Mirrors {
		run(t, witanctl, mirror.args(m, r.file(mirror.file))...)
	}
}

// recordExports saves an encrypted backup with its identity, and etcd's format from both of its writers.
func recordExports(t *testing.T, r release, m *procs.Member, bin string) {
	t.Helper()
	witanctl := filepath.Join(bin, "witanctl")
	identity, err := age.GenerateX25519Identity()
	must(t, err)
	save(t, r.file("identity.txt"), "# This key protects only the sample backup.age.\n"+identity.String()+"\n")
	run(t, witanctl, "backup", "--no-sync", "-C", m.Client, "-u", "root:pw", "--recipient", identity.Recipient().String(), r.file("backup.age"))
	run(t, filepath.Join(bin, "witan"), "export", "--from", r.file("backup"), "--to", r.file("export.db"))
	must(t, m.Stop())
	m.Flags = []string{"--snapshot-format", "etcd"}
	start(t, m)
	run(t, witanctl, "snapshot", "save", r.file("snapshot.db"), "--endpoints", m.Client, "--user", "root:pw")
}
