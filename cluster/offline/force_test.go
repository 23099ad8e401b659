package offline_test

import (
	"bytes"
	"context"
	"testing"
	"time"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/cluster/offline"
	"github.com/witan-kv/witan/cluster/v3auth"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/store"
)

// A member that was restored as one of three goes on alone with its keys and users, whether or not it has
// waited for the others before.
func TestForceRestoredMember(t *testing.T) {
	if testing.Short() {
		t.Skip("it restores and recovers two members, and -short is set")
	}
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		old := clustertest.Start(t, clustertest.Options{})
		mustPut(t, old.Nodes[0], "/k", "v")
		_, err := old.Nodes[0].ChangeFlatAuth(t.Context(), &v3auth.Command{Op: v3auth.OpAddRole, Role: "reader"}, nil)
		must(t, err)
		file, _ := clustertest.Backup(t, old.Nodes[0])
		old.Stop(0)

		const bump = 1 << 52 // beyond the clock
		c := clustertest.Prepare(t, clustertest.Options{Members: 3})
		for i, waits := range []bool{false, true} {
			cfg := c.Config(i).Offline()
			cfg.RevisionBump = bump
			restored, err := offline.Restore(t.Context(), cfg, bytes.NewReader(file), offline.DefaultIndexBump)
			must(t, err)
			if restored.FirstRevision < restored.Backup.Revision+bump {
				t.Errorf("the first revision is %d", restored.FirstRevision)
			}
			if waits {
				ctx, cancel := context.WithTimeout(t.Context(), time.Second)
				_, err := cluster.Open(ctx, *c.Config(i))
				if cancel(); err == nil {
					t.Fatal("it serves without a quorum")
				}
			}
			c.Config(i).ForceNewCluster = true
			c.Restart(i)
			n := c.Nodes[i]
			_, err = n.Get(t.Context(), cluster.Read{Key: store.ParseKey("/k")})
			must(t, err)
			users, _ := n.LocalFlatAuth()
			if index := mustPut(t, n, "/new", "v").Index; index <= bump || len(users.Roles) != 1 {
				t.Errorf("waits %t: index %d, users %s", waits, index, users.Encode())
			}
			c.Stop(i)
		}
	})
}
