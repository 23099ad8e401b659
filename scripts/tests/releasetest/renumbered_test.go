package releasetest

import (
	"encoding/json"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/scripts/internal/procs"
)

// recordRenumbered saves a restored directory before its first start, and again after a write to each API, with a
// backup. In 0.4.0 those writes have numbers of 16 digits.
func recordRenumbered(t *testing.T, r release, witan string) {
	t.Helper()
	m := newMember(t, witan, restored.groups)
	restore(t, witan, r.file("backup"), m)
	pack(t, m.DataDir, r.file("unstarted.tar.zst"))
	start(t, m)
	putBoth(t, m)
	save(t, r.file("renumbered.txt"), askBoth(t, m))
	save(t, r.file("renumbered.backup"), succeed(t, m, "GET", "/v2/backup", ""))
	must(t, m.Stop())
	pack(t, m.DataDir, r.file("renumbered.tar.zst"))
}

func putBoth(t *testing.T, m *procs.Member) {
	t.Helper()
	succeed(t, m, "PUT", "/v2/keys/_number", "value=1")
	succeed(t, m, "PUT", "/v3/keys/_number", "1")
}

func askBoth(t *testing.T, m *procs.Member) string {
	t.Helper()
	return ask(t, m, "root", "/v2/keys/_number") + askV3(t, m, "root", "kv/range", `{"key":<_number>}`)
}

// numbers returns the index and the revision of the last putBoth.
func numbers(t *testing.T, m *procs.Member) (index, revision int64) {
	t.Helper()
	var got struct {
		Node struct{ ModifiedIndex int64 }
		Kvs  [1]struct {
			Revision int64 `json:"mod_revision,string"`
		}
	}
	must(t, json.Unmarshal([]byte(succeed(t, m, "GET", "/v2/keys/_number", "")), &got))
	must(t, json.Unmarshal([]byte(call(t, m, "kv/range", `{"key":<_number>}`)), &got))
	return got.Node.ModifiedIndex, got.Kvs[0].Revision
}

func expectWritesAbove(t *testing.T, m *procs.Member, index, revision int64) {
	t.Helper()
	putBoth(t, m)
	if i, r := numbers(t, m); i <= index || r <= revision {
		t.Errorf("new writes have index %d and revision %d, want more than %d and %d", i, r, index, revision)
	}
}

// Clients have seen the numbers of a restored cluster, so they may never fall, however large they are.
func TestRestoredClusterKeepsItsNumbers(t *testing.T) {
	eachRelease(t, "version3", func(t *testing.T, r release) {
		witan := binaries.Binary(t, "witan")
		for _, way := range []string{"start", "recover", "restore"} {
			t.Run(way, func(t *testing.T) {
				m := newMember(t, witan, restored.groups)
				if way == "restore" {
					restore(t, witan, r.file("renumbered.backup"), m)
				} else {
					unpack(t, r.file("renumbered.tar.zst"), m.DataDir)
				}
				if way == "recover" {
					m.Flags = []string{"--force-new-cluster"}
				}
				start(t, m)
				expect(t, r.file("renumbered.txt"), askBoth(t, m))
				index, revision := numbers(t, m)
				expectWritesAbove(t, m, index, revision)
			})
		}
	})
}

func TestRestoredDirectoryThatNeverStarted(t *testing.T) {
	eachRelease(t, "version3", func(t *testing.T, r release) {
		m := newMember(t, binaries.Binary(t, "witan"), restored.groups)
		unpack(t, r.file("unstarted.tar.zst"), m.DataDir)
		start(t, m)
		expect(t, r.file(restored.name+".txt"), answers(t, r, restored, m))
		expectUnified(t, r, m)
		const defaultBump = 1_000_000_000
		expectWritesAbove(t, m, defaultBump, defaultBump)
	})
}
