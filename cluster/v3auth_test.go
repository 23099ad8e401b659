package cluster_test

import (
	"bytes"
	"errors"
	"strings"
	"sync/atomic"
	"testing"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/cluster/v3auth"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// enableV3Auth adds root, unifies the cluster and enables auth for the v3 API.
func enableV3Auth(t *testing.T, n *cluster.Node) (table *v3auth.Table) {
	t.Helper()
	for _, op := range []v3auth.Op{v3auth.OpAddUser, v3auth.OpGrantRole, v3auth.OpUnify, v3auth.OpEnable} {
		poll.Until(t, string(op), func() bool {
			var err error
			table, err = n.ChangeFlatAuth(t.Context(), &v3auth.Command{Op: op, User: v3auth.Root, Role: v3auth.Root}, nil)
			return err == nil || errors.Is(err, rpctypes.ErrGRPCUserAlreadyExist) // an attempt that timed out may have worked
		})
	}
	return table
}

// expectV3Auth compares a member's users and roles, whose version may have risen, and returns its key for tokens.
func expectV3Auth(t *testing.T, n *cluster.Node, want *v3auth.Table) []byte {
	t.Helper()
	got, _ := n.LocalFlatAuth() // a member that has started has caught up
	if want = want.Renumbered(got.Version); got.Encode() != want.Encode() || len(got.TokenKey) == 0 {
		t.Fatalf("users and roles are %s with a key of %d bytes; want %s", got.Encode(), len(got.TokenKey), want.Encode())
	}
	if got.Unified != want.Unified {
		t.Fatalf("unified is %t, want %t", got.Unified, want.Unified)
	}
	return got.TokenKey
}

func TestV3AuthSurvivesRestartRestoreAndForce(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		old := clustertest.Start(t, clustertest.Options{SnapshotCount: 2})
		var enforced atomic.Bool
		n := old.Nodes[0]
		n.OnAuthChange(func() { table, _ := n.LocalFlatAuth(); enforced.Store(table.Enabled) })
		want := enableV3Auth(t, n)
		poll.Until(t, "enabling is enforced", enforced.Load)
		old.Stop(0)
		old.Restart(0)
		if !bytes.Equal(expectV3Auth(t, old.Nodes[0], want), want.TokenKey) {
			t.Error("a restart has ended all tokens")
		}
		file, _ := clustertest.Backup(t, old.Nodes[0])

		c := clustertest.Restore(t, clustertest.Options{}, file)
		key := expectV3Auth(t, c.Nodes[0], want)
		if bytes.Equal(key, want.TokenKey) {
			t.Error("the restored cluster takes the tokens of the old one")
		}
		c.Stop(0)
		c.Config(0).ForceNewCluster = true
		c.Restart(0)
		if !bytes.Equal(expectV3Auth(t, c.Nodes[0], want), key) {
			t.Error("a recovery has changed the key for tokens")
		}
	})
}

func TestV3AuthWaitsForClusterVersion2(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Prepare(t, clustertest.Options{})
		c.Config(0).MaxClusterVersion = 1
		c.Restart(0)
		_, err := c.Nodes[0].ChangeFlatAuth(t.Context(), &v3auth.Command{Op: v3auth.OpAddRole, Role: "r"}, nil)
		if err == nil || !strings.Contains(err.Error(), "the v3 API is not served yet: it needs cluster version 2") {
			t.Errorf("got %v", err)
		}
	})
}

func TestRemovedMemberOutlivesNoChangeOfUsers(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{})
		n := c.Nodes[0]
		c.JoinLearner(0)
		enableV3Auth(t, n)
		if _, err := c.Nodes[1].FlatAuth(t.Context()); err != nil {
			t.Fatal(err)
		}
		if err := n.RemoveMember(t.Context(), c.Nodes[1].Status().ID); err != nil {
			t.Fatal(err)
		}
		want, err := n.ChangeFlatAuth(t.Context(), &v3auth.Command{Op: v3auth.OpAddUser, User: "other"}, nil)
		if err != nil {
			t.Fatal(err)
		}
		if got, current := c.Nodes[1].LocalFlatAuth(); current && got.Version < want.Version {
			t.Error("the removed member still trusts its older users")
		}
	})
}
