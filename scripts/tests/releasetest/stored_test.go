package releasetest

import (
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/witan-kv/witan/internal/formats"
	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/scripts/internal/procs"
)

func expect(t *testing.T, file, got string) {
	t.Helper()
	want, err := os.ReadFile(file)
	must(t, err)
	lines := strings.Split(string(want), "\n")
	for _, d := range differences {
		if file == filepath.Join("testdata", d.release, d.file) {
			lines[d.line-1] = d.now
		}
	}
	if diff := cmp.Diff(lines, strings.Split(got, "\n")); diff != "" {
		t.Errorf("the answers differ from %s (-release +this build):\n%s", file, diff)
	}
}

// eachRelease runs a test for every release that makes a promise.
func eachRelease(t *testing.T, promise string, test func(*testing.T, release)) {
	t.Helper()
	t.Parallel()
	for _, r := range releases(t, promise) {
		t.Run(r.name, func(t *testing.T) {
			t.Parallel()
			test(t, r)
		})
	}
}

func TestDataDirectories(t *testing.T) {
	eachRelease(t, "data", func(t *testing.T, r release) {
		witan := binaries.Binary(t, "witan")
		for _, d := range directories {
			t.Run(d.name, func(t *testing.T) {
				m := newMember(t, witan, d.groups, d.flags...)
				unpack(t, r.file(d.name+".tar.zst"), m.DataDir)
				start(t, m)
				expect(t, r.file(d.name+".txt"), answers(t, r, d, m))
				expectUnified(t, r, m)
				if d.name == killed.name {
					succeed(t, m, "GET", "/v2/keys/_unflushed", "")
				}
				if d.name == killed.name && r.has("v3") {
					succeed(t, m, "GET", "/v3/keys/_unflushed", "")
				}

				// It takes writes, and opens again after this build has written to it.
				succeed(t, m, "PUT", "/v2/keys/_new", "value=1")
				if r.has("v3") {
					succeed(t, m, "PUT", "/v3/keys/_new?ttl=600", "1")
					expectRenewal(t, m, longLease)
				} else {
					expectV3Locked(t, m)
				}
				must(t, m.Kill())
				start(t, m)
				expect(t, r.file(d.name+".txt"), answers(t, r, d, m))
				succeed(t, m, "DELETE", "/v2/keys/_new", "")
				if r.has("v3") {
					succeed(t, m, "GET", "/v3/keys/_new", "")
				}
				if !r.has("witanctl") {
					succeed(t, m, "DELETE", "/v2/keys"+deepKey, "")
				}
				expectUses(t, r, m)
				must(t, m.Stop())
				run(t, witan, "verify", m.DataDir)
			})
		}
	})
}

// The stores are removed, so all keys must come from the log. 0.4.0 wrote blobs from 32 KiB on.
func TestBlobsAreReadAndRemoved(t *testing.T) {
	eachRelease(t, "version3", func(t *testing.T, r release) {
		m := newMember(t, binaries.Binary(t, "witan"), killed.groups, "--snapshot-count", "4")
		unpack(t, r.file(killed.name+".tar.zst"), m.DataDir)
		find := func(pattern string) []string {
			paths, err := filepath.Glob(filepath.Join(m.DataDir, pattern))
			must(t, err)
			return paths
		}
		stores := find("*/db-*")
		if len(find("raft/*.blob")) == 0 || len(stores) != killed.groups+1 {
			t.Fatalf("the sample lacks blobs or stores: %q", find("*/*"))
		}
		for _, dir := range stores {
			must(t, os.RemoveAll(dir))
		}
		start(t, m)
		expect(t, r.file(killed.name+".txt"), answers(t, r, killed, m))
		n := 0
		poll.Until(t, "the blob files are gone", func() bool {
			n++
			succeed(t, m, "PUT", "/v2/keys/_new"+strconv.Itoa(n), "value=1")
			succeed(t, m, "PUT", "/v3/keys/_new", "1")
			return len(find("raft/*.blob")) == 0
		})
	})
}

// expectV3Locked checks that the API which a member has gained is no way round the auth that it had.
func expectV3Locked(t *testing.T, m *procs.Member) {
	t.Helper()
	if _, answer := request(t, m, "", "GET", "/v2/auth/enable", ""); !strings.Contains(answer, "true") {
		return // 0.1.0 had no auth
	}
	for path, cure := range map[string]string{"kv/put": "--unprotected-api=v3", "auth/enable": "role root", "maintenance/snapshot": "role root"} {
		if status, answer := request(t, m, "", "POST", "/v3/"+path, "{}"); status != http.StatusForbidden || !strings.Contains(answer, cure) {
			t.Errorf("%s without credentials: %d %.300s", path, status, answer)
		}
	}
}

// expectUnified checks that a cluster which comes from a release reaches the newest version, and has the setting on only if it
// was founded with version 3.
func expectUnified(t *testing.T, r release, m *procs.Member) {
	t.Helper()
	poll.Until(t, "the cluster has the newest version", func() bool {
		return strings.Contains(succeed(t, m, "GET", "/v2/stats/groups", ""), `"clusterVersion":`+strconv.Itoa(formats.Cluster))
	})
	if answer := succeed(t, m, "GET", "/v2/auth/unified", ""); !strings.Contains(answer, `"unified":`+strconv.FormatBool(r.has("version3"))) {
		t.Errorf("the setting: %.300s", answer)
	}
}

// restore makes the data directory of m from a backup or a snapshot.
func restore(t *testing.T, witan, file string, m *procs.Member, flags ...string) {
	t.Helper()
	run(t, witan, slices.Concat([]string{"restore", "--from", file, "--data-dir", m.DataDir, "--groups", strconv.Itoa(restored.groups)}, founder, flags)...)
}

func TestBackups(t *testing.T) {
	eachRelease(t, "data", func(t *testing.T, r release) {
		witan := binaries.Binary(t, "witan")
		files := []string{"backup"}
		if r.has("v3") {
			files = append(files, "snapshot")
		}
		if r.has("exports") {
			files = append(files, "backup.age", "export.db", "snapshot.db")
		}
		for _, file := range files {
			var flags []string
			if filepath.Ext(file) == ".age" {
				flags = []string{"--identity", r.file("identity.txt")}
			}
			run(t, witan, slices.Concat([]string{"verify"}, flags, []string{r.file(file)})...)
			m := newMember(t, witan, restored.groups)
			restore(t, witan, r.file(file), m, flags...)
			start(t, m)
			expect(t, r.file(restored.name+".txt"), answers(t, r, restored, m))
			expectUnified(t, r, m)
			expectUses(t, r, m)
		}
	})
}

func TestDumps(t *testing.T) {
	eachRelease(t, "witanctl", func(t *testing.T, r release) {
		for _, syntax := range []string{".json", ".yaml"} {
			m := newMember(t, binaries.Binary(t, "witan"), 1)
			start(t, m)
			// Jobs keep their IDs only in a cluster whose index has passed them.
			for range 100 {
				succeed(t, m, "PUT", "/v2/keys/index", "value=1")
			}
			succeed(t, m, "DELETE", "/v2/keys/index", "")
			run(t, binaries.Binary(t, "witanctl"), "load", "--renumber", "--no-sync", "-C", m.Client, r.file("dump"+syntax))
			expect(t, r.file("dump.txt"), dumped(t, r, m))
			if r.has("v3") {
				run(t, binaries.Binary(t, "witanctl"), "v3", "load", "--endpoints", m.Client, r.file("dump-v3"+syntax))
				// load does not bring a lock's holder back, but it does restore the lease.
				run(t, binaries.Binary(t, "witanctl"), "v3", "put", "--endpoints", m.Client, "--lease", "7", "lock/7", "")
				expect(t, r.file("dump-v3.txt"), v3Dumped(t, m))
			}
		}
	})
}

func TestMirrorState(t *testing.T) {
	eachRelease(t, "witanctl", func(t *testing.T, r release) {
		m := newMember(t, binaries.Binary(t, "witan"), clean.groups)
		unpack(t, r.file(clean.name+".tar.zst"), m.DataDir)
		start(t, m)
		state := func(file string) string { // a copy, because the mirror writes to it
			saved, err := os.ReadFile(r.file(file))
			must(t, err)
			file = filepath.Join(t.TempDir(), file)
			save(t, file, string(saved))
			return file
		}
		succeed(t, m, "PUT", "/v2/keys/queue/later", "value=1")
		run(t, binaries.Binary(t, "witanctl"), mirrorArgs(m, state("mirror.json"))...) // without its state it rejects a destination with keys
		succeed(t, m, "GET", "/v2/keys/_copy/later", "")
		if !r.has("v3") {
			return
		}
		succeed(t, m, "PUT", "/v3/keys/app/later", "1")
		for _, mirror := range v3Mirrors {
			run(t, binaries.Binary(t, "witanctl"), mirror.args(m, state(mirror.file))...)
			succeed(t, m, "GET", "/v3/keys/"+mirror.to+"later", "")
		}
	})
}
