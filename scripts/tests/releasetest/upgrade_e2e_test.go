//go:build e2e

package releasetest

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/formats"
	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/scripts/internal/procs"
)

// TestE2ERollingUpgrade replaces the members of the last release one at a time, under load. At every stage
// one more member is killed, so that a member of each release makes the quorum. A member goes back
// before the cluster's version rises, and cannot afterwards. If the release has this build's version,
// the way back stays open.
func TestE2ERollingUpgrade(t *testing.T) {
	t.Parallel()
	r := lastRelease(t)
	older, newer := filepath.Join(r.build(t), "witan"), binaries.Binary(t, "witan")
	u := startUpgrade(t, r, older)
	m0, m1, m2 := u.Members[0], u.Members[1], u.Members[2]

	from := r.clusterVersion()
	waits := func(reasons string) string {
		if from == formats.Cluster {
			return fmt.Sprintf("The cluster has version %d.", from)
		}
		return fmt.Sprintf("version %d. Version %d waits: %s.", from, formats.Cluster, reasons)
	}

	u.replace(m0, newer)
	u.stage(m1, waits("m1 runs an older release, m2 runs an older release"))
	u.replace(m1, newer)
	u.stage(m0, waits("m2 runs an older release"))
	u.replace(m2, newer, "--max-cluster-version", strconv.Itoa(from))
	u.replace(m0, older)
	u.stage(m1, waits("m0 runs an older release, m2 has --max-cluster-version"))
	u.replace(m2, newer)
	u.replace(m0, newer)
	u.stage(m2, fmt.Sprintf("The cluster has version %d.", formats.Cluster))

	if from < formats.Cluster {
		must(t, m0.Stop())
		u.expectRejection(m0, older, "the version that wrote it")
		u.start(m0, newer)
	} else {
		u.replace(m0, older)
	}
	joiner, err := u.Add()
	must(t, err)
	joiner.Initial, joiner.State = u.Initial(), "existing"
	succeed(t, m1, "POST", "/v2/members", `{"peerURLs":["`+joiner.Peer+`"]}`)
	if from < formats.Cluster {
		u.expectRejection(joiner, older, "the binary is too old for the cluster")
	}
	u.start(joiner, newer)
	u.compare()
	expectUnified(t, r, joiner)
	expectUses(t, r, joiner)

	u.load.finish(t)
	if !r.has("v3") {
		u.useV3()
	}
	for _, m := range u.Members {
		log, err := os.ReadFile(m.Log)
		if must(t, err); strings.Contains(string(log), "another member holds different data") {
			t.Errorf("%s has found different data on another member", m.Name)
		}
	}
	if crashes, err := u.Crashes(); err != nil || len(crashes) > 0 {
		t.Errorf("crashes: %q, %v", crashes, err)
	}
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
	u.Cluster = newCluster(t, procs.Config{Binary: u.installed, Members: 3, Groups: 2, SnapshotCount: 5, Extra: []string{"--bcrypt-cost", "4", "--experimental-corrupt-check-time=1s"}})
	for _, m := range u.Members {
		u.install(m, binary)
	}
	start(t, u.Members...)
	fill(t, r, u.Members[0])
	if r.has("v3") {
		var login struct{ Token string }
		must(t, json.Unmarshal([]byte(call(t, u.Members[0], "auth/authenticate", `{"name":"root","password":"pw"}`)), &login))
		u.SetToken(login.Token)
	}
	u.load = startLoad(t, u.Members, r.has("v3"))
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
	if u.release.has("v3") {
		u.stageV3()
	}
	addAndRemoveMember(t, victim)
	u.compare()
	var table string
	binaries.Eventually(t, "witanctl status says: "+status, func() bool {
		table, _ = run(t, binaries.Binary(t, "witanctl"), "status", "-o", "table", "-C", victim.Client, "-u", "root:pw")
		return strings.Contains(table, status)
	})
	t.Logf("stage %d, after %s was killed:\n%s", u.stages, victim.Name, table)
}

// stageV3 changes users, keys and leases of the v3 API through each member. A lease that nobody renews
// must end everywhere, and the token that the release has issued must still hold.
func (u *upgrade) stageV3() {
	t := u.t
	for _, m := range u.Members {
		u.writeV3(m, "root", "PUT", "/v3/keys/_brief/"+m.Name+"?ttl=1", "1", "")
	}
	for i, m := range u.Members {
		next, name := u.Members[(i+1)%len(u.Members)], fmt.Sprint(m.Name, "-", u.stages)
		call(t, m, "auth/user/add", `{"name":"`+name+`","password":"pw"}`)
		call(t, next, "auth/user/grant", `{"user":"`+name+`","role":"app"}`)
		lease := 100*u.stages + i
		u.writeV3(m, "root", "POST", "/v3/lease/grant", fmt.Sprintf(`{"ID":%d,"TTL":900000000}`, lease), "already exists")
		if status, repeated := u.writeV3(m, name, "PUT", fmt.Sprintf("/v3/keys/app/%s?lease=%d", name, lease), name, ""); status != http.StatusCreated && !repeated {
			t.Fatalf("the first write of the new user %s gets %d", name, status)
		}
		expectRenewal(t, next, lease)
		if i == 0 {
			u.writeV3(next, "root", "POST", "/v3/lease/revoke", fmt.Sprintf(`{"ID":%d}`, lease), "not found")
		}
	}
	must(t, u.ReadyV3(t.Context())) // it sends the token
	for _, m := range u.Members {
		binaries.Eventually(t, "the brief leases have ended at "+m.Name, func() bool {
			return strings.Contains(succeed(t, m, "GET", "/v3/keys/_brief/?prefix=true&count=true", ""), `"count":0`)
		})
	}
}

// writeV3 sends a write that must succeed. With a log this short, a member that lags for a moment gets a snapshot,
// which can skip its own write, and then it cannot tell the result. The write is then sent again, and may be
// rejected with the text done, if that is not empty.
func (u *upgrade) writeV3(m *procs.Member, user, method, target, body, done string) (status int, repeated bool) {
	u.t.Helper()
	status, answer := request(u.t, m, user, method, target, body)
	for status == http.StatusServiceUnavailable && strings.Contains(answer, "may have been applied, but its response is not available") {
		status, answer = request(u.t, m, user, method, target, body)
		repeated = true
	}
	if status >= http.StatusMultipleChoices && (!repeated || done == "" || !strings.Contains(answer, done)) {
		u.t.Fatalf("%s: %s %s as %s: %d %s", m.Name, method, target, user, status, answer)
	}
	return status, repeated
}

// compare pauses the load, and checks that all members have the same hashes, keys and users, and
// claim the version of etcd that the release did.
func (u *upgrade) compare() {
	t, r := u.t, u.release
	defer u.load.pause()()
	binaries.Eventually(t, "all members have the same indexes and hashes", func() bool {
		first, err := u.Members[0].StoreGroups(t.Context())
		must(t, err)
		return !slices.ContainsFunc(u.Members[1:], func(m *procs.Member) bool {
			groups, err := m.StoreGroups(t.Context())
			must(t, err)
			return !slices.EqualFunc(first, groups, func(a, b procs.GroupStatus) bool { return a.Index == b.Index && a.Hash == b.Hash })
		})
	})
	version, state := "2.3.8", func(m *procs.Member) string { return keys(t, r, m) + users(t, r, m) }
	if r.has("v3") {
		version, state = "3.7.4", func(m *procs.Member) string {
			return keys(t, r, m) + users(t, r, m) + v3Keys(t, m) + v3Users(t, m)
		}
	}
	for _, m := range u.Members {
		var claimed struct{ Etcdserver string }
		if must(t, m.GetJSON(t.Context(), "/version", &claimed)); claimed.Etcdserver != version {
			t.Fatalf("at stage %d, %s claims etcd %s", u.stages, m.Name, claimed.Etcdserver)
		}
	}
	for _, m := range u.Members[1:] {
		if got, want := state(m), state(u.Members[0]); got != want {
			t.Fatalf("at stage %d, %s says\n%s\nand m0\n%s", u.stages, m.Name, shorten(got), shorten(want))
		}
	}
}

// useV3 checks that the cluster has gained the v3 key space, with no step but the upgrade.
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

// expectRejection starts a member with a binary that must exit and give a reason.
func (u *upgrade) expectRejection(m *procs.Member, binary, reason string) {
	t := u.t
	u.install(m, binary)
	must(t, m.Start())
	binaries.Eventually(t, m.Name+" has exited", func() bool { return !m.Running() })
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
