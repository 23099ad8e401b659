package cluster_test

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/nodetest"
	"github.com/witan-kv/witan/cluster/offline"
	"github.com/witan-kv/witan/internal/formats"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

const v3StoreDir = "group-flat"

// addV3Keys puts n new keys through a member.
func addV3Keys(t *testing.T, c *clustertest.Cluster, member, n int) {
	t.Helper()
	s := nodetest.Space(t, c.Nodes[member])
	for range n {
		nodetest.V3Put(t, s, fmt.Sprint(member, "/", s.Header().Revision), "v", 0)
	}
}

// awaitV3Group waits until all running members have the v3 group with so many keys and voters, and a leader.
func awaitV3Group(t *testing.T, c *clustertest.Cluster, keys int64, voters int) {
	t.Helper()
	poll.Until(t, fmt.Sprintf("the v3 group has %d keys and %d voters", keys, voters), func() bool {
		return !slices.ContainsFunc(c.Nodes, func(n *cluster.Node) bool {
			if n == nil {
				return false
			}
			a := n.Status().Added
			return len(a) != 1 || a[0].Kind != "flat" || n.V3Keys() != keys || len(a[0].Voters) != voters || a[0].Leader == 0
		})
	})
}

func TestClusterGainsAGroupWhenItsVersionRises(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Prepare(t, clustertest.Options{Members: 3, SnapshotCount: 5})
		c.Config(2).MaxClusterVersion = 1
		c.Restart(0, 1, 2)
		awaitWaits(t, c.Nodes[0], "m2 held")
		if gained := c.Nodes[0].Status().Added; len(gained) > 0 {
			t.Fatalf("at version 1 it has %+v", gained)
		}
		c.Stop(2)
		c.Config(2).MaxClusterVersion = 0
		c.Restart(2)
		awaitV3Group(t, c, 0, 3)
		for i := range 12 { // through leader and followers, and enough to cut the log
			addV3Keys(t, c, i%3, 1)
		}

		joined := c.Join(0)
		if keys := c.Nodes[joined].V3Keys(); keys != 12 {
			t.Errorf("the new member serves before it has caught up: %d keys", keys)
		}
		awaitV3Group(t, c, 12, 4)
		if err := c.Nodes[1].RemoveMember(t.Context(), c.Nodes[0].Status().ID); err != nil {
			t.Fatal(err)
		}
		c.Stop(0)
		addV3Keys(t, c, joined, 1)
		awaitV3Group(t, c, 13, 3)
	})
}

func TestMemberThatWasDownGainsTheGroup(t *testing.T) {
	simtest.Long(t)
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Prepare(t, clustertest.Options{Members: 3})
		c.Config(0).MaxClusterVersion = 1
		c.Restart(0, 1, 2)
		lead := func(i int) {
			poll.Until(t, "a member leads the key group", c.Nodes[i].LeadAll)
			poll.Until(t, "it leads the meta group", c.Nodes[i].LeadMeta)
		}
		// m2 promises the version, and falls behind before m1 does. So its log lacks the new group.
		lead(2)
		c.Stop(0)
		resume := c.Host(1).StallDisk()
		c.Config(0).MaxClusterVersion = 0
		c.Restart(0)
		poll.Until(t, "m2 has promised", func() bool { return c.Nodes[2].Status().Upgrade.Directory == formats.Cluster })
		lead(0)
		c.Host(2).SlowDisk(time.Minute)
		resume()
		addV3Keys(t, c, 0, 7)
		c.Stop(2)
		c.Host(2).SlowDisk(0)
		if gained := identity(t, c, 2).Added; len(gained) > 0 {
			t.Fatalf("m2 has %+v already", gained)
		}
		awaitV3Group(t, c, 7, 3)
		c.Restart(2)
		awaitV3Group(t, c, 7, 3)

		// A store that is lost comes from another member.
		c.Stop(1)
		if err := os.RemoveAll(filepath.Join(c.Config(1).DataDir, v3StoreDir)); err != nil {
			t.Fatal(err)
		}
		c.Restart(1)
		awaitV3Group(t, c, 7, 3)
		if rebuilt := identity(t, c, 1).Rebuilt; len(rebuilt) != 1 {
			t.Errorf("rebuilt from another member: %v", rebuilt)
		}

		// A recovery says which directory is behind.
		c.Stop(2)
		addV3Keys(t, c, 0, 1)
		awaitV3Group(t, c, 8, 3)
		c.Stop(1)
		found, err := offline.Survey(t.Context(), offline.Config{}, []string{c.Config(1).DataDir, c.Config(2).DataDir})
		if err != nil || found[0].Err != nil || len(found[0].AddedBehind) > 0 || !slices.Equal(found[1].AddedBehind, []string{"flat"}) {
			t.Errorf("%+v, %v", found, err)
		}
	})
}

func TestHealthCoversTheV3Group(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 2})
		awaitV3Group(t, c, 0, 2)
		if err := c.Nodes[0].Healthy(t.Context()); err != nil {
			t.Fatal(err)
		}
		if err := c.Nodes[0].StopLastGroup(); err != nil {
			t.Fatal(err)
		}
		if c.Nodes[0].Healthy(t.Context()) == nil {
			t.Error("the member is healthy without its replica of the v3 group")
		}
	})
}

func TestAddedGroupIsVerifiedAndRecovered(t *testing.T) {
	simtest.Long(t)
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{})
		awaitV3Group(t, c, 0, 1)
		c.Stop(0)
		earlier := c.CopyData(0)
		c.Restart(0)
		addV3Keys(t, c, 0, 5)
		c.Stop(0)
		cfg := c.Config(0).Offline()
		if r, err := offline.VerifyDir(cfg); err != nil || len(r.Added) != 1 || r.Added[0].Nodes != 5 || r.Added[0].LogLast == 0 {
			t.Fatalf("%+v, %v", r, err)
		}

		dir := filepath.Join(cfg.DataDir, v3StoreDir)
		tables, err := filepath.Glob(filepath.Join(dir, "db-*", "*.sst"))
		if err != nil || len(tables) == 0 {
			t.Fatal(tables, err)
		}
		for _, table := range tables {
			mustWrite(t, table, "garbage")
		}
		if _, err := offline.VerifyDir(cfg); err == nil {
			t.Error("a damaged store passes")
		}

		// After a crash, only the log has the last changes.
		if err := errors.Join(os.RemoveAll(dir), os.Rename(filepath.Join(earlier, v3StoreDir), dir)); err != nil {
			t.Fatal(err)
		}
		if _, err := offline.Recover(t.Context(), cfg); err != nil {
			t.Fatal(err)
		}
		c.Restart(0)
		awaitV3Group(t, c, 5, 1)
		c.Join(0) // it needs a snapshot, because the new log lacks the keys
		awaitV3Group(t, c, 5, 2)

		c.Stop(1)
		id := identity(t, c, 1)
		id.Added[0].Kind = "other"
		if err := id.Save(c.Config(1).DataDir); err != nil {
			t.Fatal(err)
		}
		if _, err := cluster.Open(t.Context(), *c.Config(1)); err == nil || !strings.Contains(err.Error(), `the kind of group "other" is unknown`) {
			t.Errorf("a build without the kind: %v", err)
		}
	})
}

// Releases up to 0.11.0 can restore a cluster at version 1, without the v3 group. It gains an empty one,
// whose log does not continue the backup.
func TestRestoredClusterGainsAnEmptyGroup(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		file, _ := clustertest.Backup(t, clustertest.Start(t, clustertest.Options{}).Nodes[0])
		restored := clustertest.Prepare(t, clustertest.Options{})
		cfg := restored.Config(0).Offline()
		if _, err := offline.Restore(t.Context(), cfg, bytes.NewReader(file), 0); err != nil {
			t.Fatal(err)
		}
		id := identity(t, restored, 0)
		v3Store := datadir.StoreDir(cfg.DataDir, id.Added[0].Entry)
		id.FirstVersion, id.Inherited, id.Added, id.V3Auth = 0, nil, nil, nil
		id.Require(formats.ClusterInitial)
		if err := errors.Join(id.Save(cfg.DataDir), os.RemoveAll(v3Store)); err != nil {
			t.Fatal(err)
		}
		restored.Restart(0)
		awaitV3Group(t, restored, 0, 1)
		addV3Keys(t, restored, 0, 2)
		restored.Join(0)
		awaitV3Group(t, restored, 2, 2)
	})
}
