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
	"github.com/witan-kv/witan/internal/flatauth"
	"github.com/witan-kv/witan/internal/poll"
	"github.com/witan-kv/witan/internal/simtest"
)

// enableFlatAuth adds root and enables auth for the v3 API.
func enableFlatAuth(t *testing.T, n *cluster.Node) (table *flatauth.Table) {
	t.Helper()
	for _, op := range []flatauth.Op{flatauth.OpAddUser, flatauth.OpGrantRole, flatauth.OpEnable} {
		poll.Until(t, string(op), func() bool {
			var err error
			table, err = n.ChangeFlatAuth(t.Context(), &flatauth.Command{Op: op, User: flatauth.Root, Role: flatauth.Root}, nil)
			return err == nil || errors.Is(err, rpctypes.ErrGRPCUserAlreadyExist) // an attempt that timed out may have worked
		})
	}
	return table
}

// expectFlatAuth compares a member's users and roles, whose version may have risen, and returns its key for tokens.
func expectFlatAuth(t *testing.T, n *cluster.Node, want *flatauth.Table) []byte {
	t.Helper()
	got, _ := n.LocalFlatAuth() // a member that has started has caught up
	if want = want.Renumbered(got.Version); got.Encode() != want.Encode() || len(got.TokenKey) == 0 {
		t.Fatalf("users and roles are %s with a key of %d bytes; want %s", got.Encode(), len(got.TokenKey), want.Encode())
	}
	return got.TokenKey
}

func TestFlatAuthSurvivesRestartRestoreAndForce(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		old := clustertest.Start(t, clustertest.Options{SnapshotCount: 2})
		var enforced atomic.Bool
		n := old.Nodes[0]
		n.OnAuthChange(func() { table, _ := n.LocalFlatAuth(); enforced.Store(table.Enabled) })
		want := enableFlatAuth(t, n)
		poll.Until(t, "enabling is enforced", enforced.Load)
		old.Stop(0)
		old.Restart(0)
		if !bytes.Equal(expectFlatAuth(t, old.Nodes[0], want), want.TokenKey) {
			t.Error("a restart has ended all tokens")
		}
		file, _ := clustertest.Backup(t, old.Nodes[0])

		c := clustertest.Restore(t, clustertest.Options{}, file)
		key := expectFlatAuth(t, c.Nodes[0], want)
		if bytes.Equal(key, want.TokenKey) {
			t.Error("the restored cluster takes the tokens of the old one")
		}
		c.Stop(0)
		c.Config(0).ForceNewCluster = true
		c.Restart(0)
		if !bytes.Equal(expectFlatAuth(t, c.Nodes[0], want), key) {
			t.Error("a recovery has changed the key for tokens")
		}
	})
}

func TestFlatAuthWaitsForClusterVersion2(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Prepare(t, clustertest.Options{})
		c.Config(0).MaxClusterVersion = 1
		c.Restart(0)
		_, err := c.Nodes[0].ChangeFlatAuth(t.Context(), &flatauth.Command{Op: flatauth.OpAddRole, Role: "r"}, nil)
		if err == nil || !strings.Contains(err.Error(), "the v3 API is not served yet: it needs cluster version 2") {
			t.Errorf("got %v", err)
		}
	})
}
