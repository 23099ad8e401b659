package releasetest

import (
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/scripts/internal/procs"
)

// recordTrimmed saves a directory whose v3 history was compacted automatically. Its checkpoint then has the format
// formats.CheckpointTrimmed, with the deletions that were dropped.
func recordTrimmed(t *testing.T, r release, witan string) {
	t.Helper()
	m := newMember(t, witan, 1, "--auto-compaction-retention", "1s")
	start(t, m)
	must(t, m.ReadyV3(t.Context()))
	succeed(t, m, "PUT", "/v3/keys/quiet", "1") // revision 2
	succeed(t, m, "PUT", "/v3/keys/gone", "1")
	succeed(t, m, "DELETE", "/v3/keys/gone", "")
	for range 2 {
		succeed(t, m, "PUT", "/v3/keys/busy", "1")
	}
	poll.Until(t, "the history is compacted", func() bool {
		return strings.Contains(askV3(t, m, "", "kv/range", `{"key":<busy>,"revision":5}`), "compacted")
	})
	save(t, r.file("trimmed.txt"), resumedWatches(t, m))
	must(t, m.Stop())
	pack(t, m.DataDir, r.file("trimmed.tar.zst"))
}

// resumedWatches returns the answers to watches from a compacted revision. Only the quiet key has missed nothing.
func resumedWatches(t *testing.T, m *procs.Member) (lines string) {
	t.Helper()
	for _, key := range []string{"quiet", "gone", "busy"} {
		lines += ask(t, m, "", "/v3/keys/"+key+"?wait=true&revision=2")
	}
	return lines
}

func TestTrimmedHistory(t *testing.T) {
	eachRelease(t, "version3", func(t *testing.T, r release) {
		m := newMember(t, binaries.Binary(t, "witan"), 1)
		unpack(t, r.file("trimmed.tar.zst"), m.DataDir)
		start(t, m)
		expect(t, r.file("trimmed.txt"), resumedWatches(t, m))
	})
}
