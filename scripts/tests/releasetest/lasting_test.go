package releasetest

import (
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/scripts/internal/procs"
)

// recordLasting saves a directory whose history has one event, so that only the lasting versions know the past.
func recordLasting(t *testing.T, r release, bin string) {
	t.Helper()
	m := newMember(t, filepath.Join(bin, "witan"), 1, "--event-history", "1", "--snapshot-count", "5")
	start(t, m)
	awaitClusterVersion(t, r, m)
	fillTree(t, r, m)
	succeed(t, m, "DELETE", "/v2/keys/app?recursive=true", "")
	for i := range 20 {
		succeed(t, m, "PUT", "/v2/keys/last", "value="+strconv.Itoa(i))
	}
	save(t, r.file("lasting.txt"), earlierValues(t, m))
	must(t, m.Stop())
	pack(t, m.DataDir, r.file("lasting.tar.zst"))
}

// awaitClusterVersion waits until a member writes the newest formats of its release.
func awaitClusterVersion(t *testing.T, r release, m *procs.Member) {
	t.Helper()
	poll.Until(t, "the cluster has the version of "+r.name, func() bool {
		return strings.Contains(succeed(t, m, "GET", "/v2/stats/groups", ""), `"clusterVersion":`+strconv.Itoa(r.clusterVersion()))
	})
}

// earlierValues returns the answers to reads at each index that fillTree has written.
func earlierValues(t *testing.T, m *procs.Member) (lines string) {
	t.Helper()
	for index := 4; index < 20; index++ {
		lines += ask(t, m, "", "/v2/keys/app?recursive=true&sorted=true&atIndex="+strconv.Itoa(index))
	}
	return lines + ask(t, m, "", "/v2/keys/gone/a/b?atIndex=15")
}

// The second start reads the versions after this build has added to them.
func TestLastingVersions(t *testing.T) {
	eachRelease(t, "lasting", func(t *testing.T, r release) {
		m := newMember(t, binaries.Binary(t, "witan"), 1, "--event-history", "1")
		unpack(t, r.file("lasting.tar.zst"), m.DataDir)
		for i := range 2 {
			start(t, m)
			expectUnified(t, r, m)
			expect(t, r.file("lasting.txt"), earlierValues(t, m))
			succeed(t, m, "PUT", "/v2/keys/last", "value=new"+strconv.Itoa(i))
			must(t, m.Stop())
		}
	})
}
