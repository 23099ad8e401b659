package releasetest

import (
	"encoding/json"
	"fmt"
	"net/http"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/scripts/internal/procs"
)

// recordDirChecks saves a directory with what cluster version 6 adds. Its raft log has batches with checkDir, of which
// some have failed. Each batch writes a key of its own, so the keys show which have passed.
func recordDirChecks(t *testing.T, r release, witan string) {
	t.Helper()
	m := newMember(t, witan, 1)
	start(t, m)
	awaitClusterVersion(t, r, m)
	succeed(t, m, "PUT", "/v2/keys/app/host", "value=db1")
	succeed(t, m, "PUT", "/v2/keys/app/_hidden", "value=h")
	succeed(t, m, "PUT", "/v2/keys/app/empty", "dir=true")
	var last struct{ Node struct{ ModifiedIndex int } }
	must(t, json.Unmarshal([]byte(succeed(t, m, "PUT", "/v2/keys/app/db/port", "value=5432")), &last))
	index := last.Node.ModifiedIndex
	for _, check := range []struct {
		name                    string
		keys, prevIndex, status int
	}{
		{"unchanged", 3, index, http.StatusOK},
		{"added", 2, index, http.StatusPreconditionFailed},
		{"deleted", 4, index, http.StatusPreconditionFailed},
		{"changed", 3, index - 1, http.StatusPreconditionFailed},
		{"later", 3, index + 1, http.StatusOK},
	} {
		batch := fmt.Sprintf(`{"ops":[{"op":"checkDir","key":"/app","keys":%d,"prevIndex":%d},{"op":"set","key":"/passed/%s","value":"1"}]}`,
			check.keys, check.prevIndex, check.name)
		if status, answer := request(t, m, "", "POST", "/v2/batch", batch); status != check.status {
			t.Fatalf("%s: %d %s", check.name, status, answer)
		}
	}
	save(t, r.file("dircheck.txt"), passedDirChecks(t, m))
	must(t, m.Stop())
	pack(t, m.DataDir, r.file("dircheck.tar.zst"))
}

func passedDirChecks(t *testing.T, m *procs.Member) string {
	t.Helper()
	return ask(t, m, "", "/v2/keys/passed?sorted=true&quorum=true")
}

func TestDirChecksAreReplayedWithTheirResults(t *testing.T) {
	eachRelease(t, "version6", func(t *testing.T, r release) {
		m := newMember(t, binaries.Binary(t, "witan"), 1)
		unpack(t, r.file("dircheck.tar.zst"), m.DataDir)
		removeStores(t, m)
		start(t, m)
		expect(t, r.file("dircheck.txt"), passedDirChecks(t, m))
	})
}
