package cluster_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/cluster/internal/nodetest"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// Each flag that contradicts the stored state is named in the log, with both values.
func TestFlagsThatContradictStoredState(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Prepare(t, clustertest.Options{})
		quiet := nodetest.KeepLog(c, 0)
		c.Restart(0)
		id, cfg := c.Nodes[0].Status().ID, c.Config(0)
		c.Stop(0)
		if warnings := quiet.With(`"warn"`, `"component":"cluster"`); len(warnings) > 0 {
			t.Errorf("with the right flags: %s", warnings)
		}
		stored := cfg.AdvertisePeerURLs[0]
		moved := c.Move(0)[0]
		cfg.Name, cfg.Token, cfg.Groups, cfg.AdvertiseClientURLs = "renamed", "another", 2, []string{"http://127.0.0.1:2"}
		cfg.InitialCluster = append(cfg.InitialCluster, cluster.Peer{Name: "extra", URLs: []string{"http://127.0.0.1:1"}})
		log := nodetest.KeepLog(c, 0)
		c.Restart(0)
		for _, parts := range [][]string{
			{"knows this member at " + stored, "--initial-advertise-peer-urls is " + moved, fmt.Sprintf("witanctl member update %x %s", id, moved)},
			{"--initial-cluster lists", `["extra=http://127.0.0.1:1 (no such member)"]`},
			{"--initial-cluster-token is ignored"},
			{"the number of groups is fixed", `"asked":2,"groups":1`},
			{"a member of another name", `"stored":"m0","name":"renamed"`},
		} {
			poll.Until(t, strings.Join(parts, " … "), func() bool { return len(log.With(append(parts, `"warn"`)...)) == 1 })
		}
		if m := c.Nodes[0].Members()[0]; m.Name != cfg.Name || !slices.Equal(m.ClientURLs, cfg.AdvertiseClientURLs) {
			t.Errorf("the name and the client URLs do not follow the flags: %+v", m)
		}
	})
}

// A member that has moved without an update reaches the others, but they do not reach it.
func TestMovedWithoutUpdate(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 2})
		id, stored := c.Nodes[1].Status().ID, c.Config(1).AdvertisePeerURLs[0]
		c.Stop(1)
		c.Stop(0)
		c.Move(1)
		c.Config(1).AdvertisePeerURLs = []string{"https://127.0.0.1:1"}
		other, moved := begin(t, c, 0), begin(t, c, 1)
		parts := []string{"at " + stored, fmt.Sprintf("witanctl member update %x https://127.0.0.1:1", id)}
		for _, s := range []*starting{other, moved} {
			s.waits(s.told, parts...)
		}
		other.waits(other.log, append(parts, "waiting for a quorum")...)
		moved.waits(moved.log, append(parts, "there is no leader")...)
	})
}
