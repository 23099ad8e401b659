//go:build e2e

package releasetest

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/witan-kv/witan/openapi/client/witantest"
	"github.com/witan-kv/witan/scripts/internal/procs"
)

// TestE2ERollingUpgrade replaces the members of a release one at a time, under load. At every stage
// one more member is killed, so that a member of each release makes the quorum. A member goes back
// before the cluster's version rises, and cannot afterwards.
func TestE2ERollingUpgrade(t *testing.T) {
	eachRelease(t, "rolling", func(t *testing.T, r release) {
		older, newer := filepath.Join(r.build(t), "witan"), witantest.Binary(t, "witan")
		u := startUpgrade(t, r, older)
		m0, m1, m2 := u.Members[0], u.Members[1], u.Members[2]

		u.replace(m0, newer)
		u.stage(m1, "version 1. Version 2 waits: m1 runs an older release, m2 runs an older release.")
		u.replace(m1, newer)
		u.stage(m0, "version 1. Version 2 waits: m2 runs an older release.")
		u.replace(m2, newer, "--max-cluster-version", "1")
		u.replace(m0, older)
		u.stage(m1, "version 1. Version 2 waits: m0 runs an older release, m2 has --max-cluster-version.")
		u.replace(m2, newer)
		u.replace(m0, newer)
		u.stage(m2, "The cluster has version 2.")

		must(t, m0.Stop())
		u.expectRefusal(m0, older, "start the version that wrote it")
		u.start(m0, newer)
		joiner, err := u.Add()
		must(t, err)
		joiner.Initial, joiner.State = u.Initial(), "existing"
		succeed(t, m1, "POST", "/v2/members", `{"peerURLs":["`+joiner.Peer+`"]}`)
		u.expectRefusal(joiner, older, "the binary is too old for the cluster")
		u.start(joiner, newer)
		u.compare()

		u.load.finish(t)
		u.useV3()
		if crashes, err := u.Crashes(); err != nil || len(crashes) > 0 {
			t.Errorf("crashes: %q, %v", crashes, err)
		}
	})
}

// upgrade is a cluster under load whose members run different binaries.
type upgrade struct {
	*procs.Cluster
	t         *testing.T
	release   release
	installed string // a link to the binary that the next start runs
	binaries  map[*procs.Member]string
	load      *load
	stages    int
}

func startUpgrade(t *testing.T, r release, binary string) *upgrade {
	u := &upgrade{t: t, release: r, installed: filepath.Join(t.TempDir(), "witan"), binaries: map[*procs.Member]string{}}
	// With so few entries between snapshots, a member that was down catches up from another release's.
	u.Cluster = newCluster(t, procs.Config{Binary: u.installed, Members: 3, Groups: 2, SnapshotCount: 5, Extra: []string{"--bcrypt-cost", "4"}})
	for _, m := range u.Members {
		u.install(m, binary)
	}
	start(t, u.Members...)
	fill(t, r, u.Members[0])
	u.load = startLoad(t, u.Members)
	return u
}

func (u *upgrade) install(m *procs.Member, binary string) {
	must(u.t, os.RemoveAll(u.installed))
	must(u.t, os.Symlink(binary, u.installed))
	u.binaries[m] = binary
}

func (u *upgrade) start(m *procs.Member, binary string) {
	u.install(m, binary)
	start(u.t, m)
}

// replace restarts a member with another binary and other flags.
func (u *upgrade) replace(m *procs.Member, binary string, flags ...string) {
	must(u.t, m.Stop())
	u.load.awaitProgress(u.t)
	m.Flags = flags
	u.start(m, binary)
}

// stage kills and restarts a member. Then each member must take writes and changes of users, all must
// have the same state, and witanctl must say the given words about the cluster's version.
func (u *upgrade) stage(victim *procs.Member, status string) {
	t := u.t
	must(t, victim.Kill())
	u.load.awaitProgress(t)
	u.start(victim, u.binaries[victim])
	u.stages++
	for _, m := range u.Members {
		role := fmt.Sprint(m.Name, "-", u.stages)
		succeed(t, m, "PUT", "/v2/auth/roles/"+role, `{"role":"`+role+`"}`)
		succeed(t, m, "POST", "/v2/keys/queue", "value="+role)
		succeed(t, m, "POST", "/v2/batch", `{"ops":[{"op":"set","key":"/app/by","value":"`+role+`"}]}`)
	}
	addAndRemoveMember(t, victim)
	u.compare()
	var table string
	witantest.Eventually(t, "witanctl status says: "+status, func() bool {
		table, _ = run(t, witantest.Binary(t, "witanctl"), "status", "-o", "table", "-C", victim.Client, "-u", "root:pw")
		return strings.Contains(table, status)
	})
	t.Logf("stage %d, after %s was killed:\n%s", u.stages, victim.Name, table)
}

// compare pauses the load, and checks that all members have the same hashes, keys and users, and
// claim the version of etcd that the release did.
func (u *upgrade) compare() {
	t, r := u.t, u.release
	defer u.load.pause()()
	witantest.Eventually(t, "all members have the same indexes and hashes", func() bool {
		first, err := u.Members[0].Groups(t.Context())
		must(t, err)
		return !slices.ContainsFunc(u.Members[1:], func(m *procs.Member) bool {
			groups, err := m.Groups(t.Context())
			must(t, err)
			return !slices.EqualFunc(first, groups, func(a, b procs.GroupStatus) bool { return a.Index == b.Index && a.Hash == b.Hash })
		})
	})
	for _, m := range u.Members {
		var claimed struct{ Etcdserver string }
		if must(t, m.GetJSON(t.Context(), "/version", &claimed)); claimed.Etcdserver != "2.3.8" {
			t.Fatalf("at stage %d, %s claims etcd %s", u.stages, m.Name, claimed.Etcdserver)
		}
	}
	for _, m := range u.Members[1:] {
		if got, want := keys(t, r, m)+users(t, r, m), keys(t, r, u.Members[0])+users(t, r, u.Members[0]); got != want {
			t.Fatalf("at stage %d, %s says\n%s\nand m0\n%s", u.stages, m.Name, shorten(got), shorten(want))
		}
	}
}

// useV3 checks that the cluster has gained the flat key space, with no step but the upgrade.
func (u *upgrade) useV3() {
	t := u.t
	for _, m := range u.Members {
		expectV3Locked(t, m)
	}
	succeed(t, u.Members[0], "DELETE", "/v2/auth/enable", "")
	must(t, u.ReadyV3(t.Context()))
	var put struct{ Header struct{ Revision string } }
	must(t, u.Members[0].PostJSON(t.Context(), "/v3/kv/put", `{"key":"aw==","value":"dg=="}`, &put))
	for _, m := range u.Members {
		var got struct{ Kvs []struct{ Value []byte } }
		must(t, m.PostJSON(t.Context(), "/v3/kv/range", `{"key":"aw=="}`, &got))
		if put.Header.Revision != "2" || len(got.Kvs) != 1 || string(got.Kvs[0].Value) != "v" {
			t.Errorf("the first put has revision %s, and %s reads %+v", put.Header.Revision, m.Name, got)
		}
	}
}

// expectRefusal starts a member with a binary that must exit and give a reason.
func (u *upgrade) expectRefusal(m *procs.Member, binary, reason string) {
	t := u.t
	u.install(m, binary)
	must(t, m.Start())
	witantest.Eventually(t, m.Name+" has exited", func() bool { return !m.Running() })
	status, err := m.WaitExit(t.Context())
	must(t, err)
	lines, err := m.Lines()
	must(t, err)
	last := lines[len(lines)-1]
	if status == 0 || !strings.Contains(last, reason) {
		t.Fatalf("%s exits with %d and does not say %q: %s", m.Name, status, reason, last)
	}
	t.Logf("%s with the older binary: %s", m.Name, last)
}
