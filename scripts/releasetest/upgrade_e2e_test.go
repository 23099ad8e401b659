//go:build e2e

package releasetest

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/witan-kv/witan/openapi/client/witantest"
	"github.com/witan-kv/witan/scripts/internal/procs"
)

// TestE2ERollingUpgrade replaces the members of a release one at a time. In every mix, each member
// takes writes and changes of users, and all have the same state.
func TestE2ERollingUpgrade(t *testing.T) {
	eachRelease(t, "rolling", func(t *testing.T, r release) {
		installed := filepath.Join(t.TempDir(), "witan")
		must(t, os.Symlink(filepath.Join(r.build(t), "witan"), installed))
		c := newCluster(t, procs.Config{Binary: installed, Members: 3, Groups: 2, SnapshotCount: 5, Extra: []string{"--bcrypt-cost", "4"}})
		start(t, c.Members...)
		fill(t, r, c.Members[0])
		must(t, os.Remove(installed))
		must(t, os.Symlink(witantest.Binary(t, "witan"), installed))

		for step, upgraded := range c.Members {
			must(t, upgraded.Stop())
			for i := range 20 { // enough that it has to catch up from a snapshot or a long log
				succeed(t, c.Members[(step+1)%3], "PUT", fmt.Sprintf("/v2/keys/app/missed/%d", i), fmt.Sprint("value=", step))
			}
			start(t, upgraded)
			for _, m := range c.Members {
				role := fmt.Sprint(m.Name, step)
				succeed(t, m, "PUT", "/v2/auth/roles/"+role, `{"role":"`+role+`"}`)
				succeed(t, m, "POST", "/v2/keys/queue", "value="+role)
				succeed(t, m, "POST", "/v2/batch", `{"ops":[{"op":"set","key":"/app/by","value":"`+role+`"}]}`)
			}
			addAndRemoveMember(t, upgraded)
			awaitEqualHashes(t, c)
			for _, m := range c.Members[1:] {
				if got, want := keys(t, r, m)+users(t, r, m), keys(t, r, c.Members[0])+users(t, r, c.Members[0]); got != want {
					t.Fatalf("with %d upgraded, %s says\n%s\nand m0\n%s", step+1, m.Name, shorten(got), shorten(want))
				}
			}
		}
		if crashes, err := c.Crashes(); err != nil || len(crashes) > 0 {
			t.Errorf("crashes: %q, %v", crashes, err)
		}
	})
}

func awaitEqualHashes(t *testing.T, c *procs.Cluster) {
	t.Helper()
	witantest.Eventually(t, "all members have the same indexes and hashes", func() bool {
		first, err := c.Members[0].Groups(t.Context())
		must(t, err)
		return !slices.ContainsFunc(c.Members[1:], func(m *procs.Member) bool {
			groups, err := m.Groups(t.Context())
			must(t, err)
			return !slices.EqualFunc(first, groups, func(a, b procs.GroupStatus) bool { return a.Index == b.Index && a.Hash == b.Hash })
		})
	})
}
