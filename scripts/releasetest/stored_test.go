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

	"github.com/witan-kv/witan/openapi/client/witantest"
	"github.com/witan-kv/witan/scripts/internal/procs"
)

func expect(t *testing.T, file, got string) {
	t.Helper()
	want, err := os.ReadFile(file)
	must(t, err)
	if diff := cmp.Diff(strings.Split(string(want), "\n"), strings.Split(got, "\n")); diff != "" {
		t.Errorf("the answers differ from %s (-release +this build):\n%s", file, diff)
	}
}

// eachRelease runs a test for every release that makes a promise.
func eachRelease(t *testing.T, promise string, test func(*testing.T, release)) {
	t.Helper()
	t.Parallel()
	for _, r := range releases(t, promise) {
		t.Run(r.commit, func(t *testing.T) {
			t.Parallel()
			test(t, r)
		})
	}
}

func TestDataDirectories(t *testing.T) {
	eachRelease(t, "data", func(t *testing.T, r release) {
		witan := witantest.Binary(t, "witan")
		for _, d := range directories {
			t.Run(d.name, func(t *testing.T) {
				m := newMember(t, witan, d.groups, d.flags...)
				unpack(t, r.file(d.name+".tar.zst"), m.DataDir)
				start(t, m)
				expect(t, r.file(d.name+".txt"), answers(t, r, d, m))
				if d.name == killed.name {
					succeed(t, m, "GET", "/v2/keys/_unflushed", "")
				}
				expectV3Locked(t, m)

				// It takes writes, and opens again after this build has written to it.
				succeed(t, m, "PUT", "/v2/keys/_new", "value=1")
				must(t, m.Kill())
				start(t, m)
				expect(t, r.file(d.name+".txt"), answers(t, r, d, m))
				succeed(t, m, "DELETE", "/v2/keys/_new", "")
				if !r.has("witanctl") {
					succeed(t, m, "DELETE", "/v2/keys"+deepKey, "")
				}
				must(t, m.Stop())
				run(t, witan, "verify", m.DataDir)
			})
		}
	})
}

// expectV3Locked checks that the API which a member has gained is no way round the auth that it had.
func expectV3Locked(t *testing.T, m *procs.Member) {
	t.Helper()
	if _, answer := request(t, m, "", "GET", "/v2/auth/enable", ""); !strings.Contains(answer, "true") {
		return // 8e1d572 had no auth
	}
	for path, cure := range map[string]string{"kv/put": "--unprotected-api=v3", "auth/enable": "role root", "maintenance/snapshot": "role root"} {
		if status, answer := request(t, m, "", "POST", "/v3/"+path, "{}"); status != http.StatusForbidden || !strings.Contains(answer, cure) {
			t.Errorf("%s without credentials: %d %.300s", path, status, answer)
		}
	}
}

// restore makes the data directory of m from the release's backup.
func restore(t *testing.T, witan string, r release, m *procs.Member) {
	t.Helper()
	run(t, witan, slices.Concat([]string{"restore", "--from", r.file("backup"), "--data-dir", m.DataDir, "--groups", strconv.Itoa(restored.groups)}, founder)...)
}

func TestBackups(t *testing.T) {
	eachRelease(t, "data", func(t *testing.T, r release) {
		witan := witantest.Binary(t, "witan")
		run(t, witan, "verify", r.file("backup"))
		m := newMember(t, witan, restored.groups)
		restore(t, witan, r, m)
		start(t, m)
		expect(t, r.file(restored.name+".txt"), answers(t, r, restored, m))
	})
}

func TestDumps(t *testing.T) {
	eachRelease(t, "witanctl", func(t *testing.T, r release) {
		for _, file := range []string{"dump.json", "dump.yaml"} {
			m := newMember(t, witantest.Binary(t, "witan"), 1)
			start(t, m)
			run(t, witantest.Binary(t, "witanctl"), "load", "--no-sync", "-C", m.Client, r.file(file))
			expect(t, r.file("dump.txt"), dumped(t, r, m))
		}
	})
}

func TestMirrorState(t *testing.T) {
	eachRelease(t, "witanctl", func(t *testing.T, r release) {
		m := newMember(t, witantest.Binary(t, "witan"), clean.groups)
		unpack(t, r.file(clean.name+".tar.zst"), m.DataDir)
		start(t, m)
		saved, err := os.ReadFile(r.file("mirror.json"))
		must(t, err)
		state := filepath.Join(t.TempDir(), "state")
		save(t, state, string(saved))
		succeed(t, m, "PUT", "/v2/keys/queue/later", "value=1")
		run(t, witantest.Binary(t, "witanctl"), mirrorArgs(m, state)...) // without its state it refuses a destination with keys
		succeed(t, m, "GET", "/v2/keys/_copy/later", "")
	})
}
