package releasetest

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/scripts/internal/procs"
)

// recordForget saves a directory with what cluster version 5 adds. Its raft log has the command forget. Its lasting
// versions have an erased value, an unchanged value, a gap of each cause, and a batch whose last write is not kept.
func recordForget(t *testing.T, r release, witan string) {
	t.Helper()
	m := newMember(t, witan, 1)
	start(t, m)
	awaitClusterVersion(t, r, m)
	for _, w := range [][3]string{
		{"PUT", "/v2/keys/app/secret", "value=leaked"},
		{"PUT", "/v2/keys/app/host", "value=db1"},
		{"POST", "/v2/batch", `{"ops":[{"op":"set","key":"/app/host","value":"db2"},{"op":"set","key":"/app/session","value":"s","ttl":900000000}]}`},
		{"PUT", "/v2/keys/app/host", "value=db2"},
		{"PUT", "/v2/keys/app/secret", "value=rotated"},
		{"PUT", "/v2/keys/app/temporary", "value=1"},
		{"PUT", "/v2/keys/app/temporary", "value=2&ttl=900000000"},
		{"PUT", "/v2/keys/services/web/1", "value=up"},
		{"POST", "/v2/forget/app/secret", ""}, // also drops the event history, so only the lasting versions know the past
	} {
		succeed(t, m, w[0], w[1], w[2])
	}
	save(t, r.file("forget.txt"), changesAndGaps(t, m))
	must(t, m.Stop())
	pack(t, m.DataDir, r.file("forget.tar.zst"))
}

// changesAndGaps returns the changes that recordForget made, and the keys and gaps before its batch.
func changesAndGaps(t *testing.T, m *procs.Member) string {
	t.Helper()
	const beforeBatch = "/v2/keys/?recursive=true&sorted=true&partial=true&atIndex=5"
	changes := succeed(t, m, "GET", "/v2/changes/app?values=true&quorum=true", "")
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, m.Client+beforeBatch, http.NoBody)
	must(t, err)
	resp, err := client.Do(req)
	must(t, err)
	defer resp.Body.Close()
	gaps := fmt.Sprintln(resp.Header.Get("X-Witan-Unknown"), resp.Header.Get("X-Witan-Unknown-Causes"))
	return changes + gaps + ask(t, m, "", beforeBatch) + ask(t, m, "", "/v2/keys/app/secret?atIndex=5")
}

func TestForgottenValuesAndGaps(t *testing.T) {
	eachRelease(t, "forget", func(t *testing.T, r release) {
		m := newMember(t, binaries.Binary(t, "witan"), 1)
		unpack(t, r.file("forget.tar.zst"), m.DataDir)
		start(t, m)
		expect(t, r.file("forget.txt"), changesAndGaps(t, m))
		must(t, m.Stop())

		// Without its stores, the member must reach the same state by replaying the raft log.
		removeStores(t, m)
		start(t, m)
		expect(t, r.file("forget.txt"), changesAndGaps(t, m))
	})
}

func removeStores(t *testing.T, m *procs.Member) {
	t.Helper()
	stores, err := filepath.Glob(filepath.Join(m.DataDir, "*", "db-*"))
	must(t, err)
	if len(stores) == 0 {
		t.Fatal("the sample has no store")
	}
	for _, dir := range stores {
		must(t, os.RemoveAll(dir))
	}
}
