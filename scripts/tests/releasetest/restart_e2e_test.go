//go:build e2e

package releasetest

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/formats"
	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/scripts/internal/procs"
)

// TestE2EUpgradeByStoppingAllMembers is the upgrade of a release that cannot run beside this build. The stored samples
// have one member each, so only this test opens the Raft logs and member tables of a whole cluster.
func TestE2EUpgradeByStoppingAllMembers(t *testing.T) {
	eachRelease(t, "data", func(t *testing.T, r release) {
		t.Run("all return", func(t *testing.T) {
			s := stopCluster(t, r)
			s.serve(s.Members...)
			s.awaitNewestVersion()
		})
		t.Run("one returns late", func(t *testing.T) {
			s := stopCluster(t, r)
			s.serve(s.Members[1:]...)
			s.serve(s.Members[0])
			succeed(t, s.Members[0], "GET", "/v2/keys/_after/m1", "")
			s.awaitNewestVersion()
		})
		t.Run("one is removed", func(t *testing.T) {
			s := stopCluster(t, r)
			s.serve(s.Members[1:]...)
			s.remove(s.Members[0])
			s.awaitNewestVersion()
		})
	})
}

// stoppedCluster is three members that a release has filled, and whose next start runs this build.
type stoppedCluster struct {
	*procs.Cluster
	t       *testing.T
	release release
	answers string // of the release
}

func stopCluster(t *testing.T, r release) *stoppedCluster {
	installed := filepath.Join(t.TempDir(), "witan")
	must(t, os.Symlink(filepath.Join(r.build(t), "witan"), installed))
	s := &stoppedCluster{t: t, release: r, Cluster: newCluster(t, procs.Config{Binary: installed, Members: 3, Groups: 2, SnapshotCount: 20})}
	start(t, s.Members...)
	fill(t, r, s.Members[0])
	s.answers = answers(t, r, restored, s.Members[0])
	must(t, s.Members[2].Kill()) // its state is partly in its log
	must(t, s.Members[0].Stop())
	must(t, s.Members[1].Stop())
	must(t, os.Remove(installed))
	must(t, os.Symlink(binaries.Binary(t, "witan"), installed))
	return s
}

// serve starts members. Each must have all that the release stored, and take a write.
func (s *stoppedCluster) serve(members ...*procs.Member) {
	start(s.t, members...)
	for _, m := range members {
		if got := answers(s.t, s.release, restored, m); got != s.answers {
			s.t.Fatalf("%s says\n%s\nand the release said\n%s", m.Name, got, s.answers)
		}
		succeed(s.t, m, "PUT", "/v2/keys/_after/"+m.Name, "value=1")
	}
}

// witanctl runs a command through the last member.
func (s *stoppedCluster) witanctl(args ...string) string {
	stdout, _ := run(s.t, binaries.Binary(s.t, "witanctl"), slices.Concat([]string{"--no-sync", "-C", s.Members[2].Client, "-u", "root:pw"}, args)...)
	return stdout
}

func (s *stoppedCluster) remove(m *procs.Member) {
	for line := range strings.Lines(s.witanctl("member", "list")) {
		if id, _, _ := strings.Cut(line, ":"); strings.Contains(line, " name="+m.Name+" ") {
			s.witanctl("member", "remove", id)
			return
		}
	}
	s.t.Fatalf("%s is not listed", m.Name)
}

func (s *stoppedCluster) awaitNewestVersion() {
	want := fmt.Sprintf("The cluster has version %d.", formats.Cluster)
	binaries.Eventually(s.t, "witanctl status says: "+want, func() bool { return strings.Contains(s.witanctl("status", "-o", "table"), want) })
}
