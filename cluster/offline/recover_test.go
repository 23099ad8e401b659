package offline_test

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/cluster/offline"
	"github.com/witan-kv/witan/internal/simtest"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/store"
)

// TestRecoverUndecidedWrites leaves a write in the log of a leader that has lost its quorum.
func TestRecoverUndecidedWrites(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 2})
		var leader int
		var key store.Key
		// A slow leader may step down before it accepts the write. Then the test tries again.
		poll.Until(t, "a write is found undecided", func() bool {
			key = store.ParseKey(fmt.Sprint("/after", mustPut(t, c.Nodes[0], "/before", "v").Index))
			leader = 1
			if s := c.Nodes[0].Status(); s.Groups[0].Leader == s.ID {
				leader = 0
			}
			c.Stop(1 - leader)
			ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
			defer cancel()
			if _, err := c.Nodes[leader].Do(ctx, store.Command{Op: store.OpSet, Key: key}, 0); err == nil {
				t.Fatal("a write was done without a quorum")
			}
			c.Stop(leader)
			found, err := offline.Survey(t.Context(), c.Config(leader).Offline(), []string{c.Config(leader).DataDir, t.TempDir()})
			if err != nil || found[1].Err == nil {
				t.Fatalf("%+v, %v", found, err)
			}
			if u := found[0].Undecided; u.Count == 1 && slices.Equal(u.Keys, []string{key.String()}) {
				if _, x := exportDir(t, c.Config(leader).DataDir); x.Undecided.Count != 1 || x.Nodes != 1 {
					t.Errorf("an export has %d nodes, and leaves out %v", x.Nodes, x.Undecided)
				}
				return true
			}
			t.Logf("found %+v", found[0])
			c.Restart(0, 1)
			return false
		})
		saved := c.CopyData(leader)
		for _, keep := range []bool{false, true} {
			if keep {
				c.PutData(leader, saved)
			}
			if removed, err := offline.Recover(t.Context(), c.Config(leader).Offline(), keep); err != nil || len(removed) != 1 {
				t.Fatalf("removed %x, %v", removed, err)
			}
			c.Restart(leader)
			if _, err := c.Nodes[leader].Get(t.Context(), cluster.Read{Key: key}); (err == nil) != keep {
				t.Errorf("keep %v: reading the key: %v", keep, err)
			}
			c.Stop(leader)
		}
	})
}
