package cluster_test

import (
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/cluster/v2auth"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

func changeAuth(t *testing.T, n *cluster.Node, op v2auth.Op, name string) *v2auth.Table {
	t.Helper()
	_, after, err := n.ChangeAuth(t.Context(), &v2auth.Command{Op: op, Name: name, Hash: strings.Repeat("h", 600)}) // more than a block of a backup
	if err != nil {
		t.Fatal(err)
	}
	return after
}

func expectAuth(t *testing.T, n *cluster.Node, want *v2auth.Table) {
	t.Helper()
	if got, err := n.Auth(t.Context()); err != nil || got.Encode() != want.Encode() {
		t.Fatalf("users and roles are %s, %v; want %s", got.Encode(), err, want.Encode())
	}
}

func TestAuthChangesHoldEverywhere(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 3})
		var writers sync.WaitGroup
		for i, n := range c.Nodes {
			writers.Go(func() {
				if _, _, err := n.ChangeAuth(t.Context(), &v2auth.Command{Op: v2auth.OpCreateRole, Name: fmt.Sprint("role", i)}); err != nil {
					t.Error(err)
				}
			})
		}
		writers.Wait()
		changeAuth(t, c.Nodes[0], v2auth.OpCreateUser, v2auth.Root)
		enabled := changeAuth(t, c.Nodes[1], v2auth.OpEnable, "")
		if len(enabled.Roles) != 4 {
			t.Errorf("a concurrent change is lost: %v", enabled.RoleNames())
		}
		for _, n := range c.Nodes {
			expectAuth(t, n, enabled)
		}

		// When a change is acknowledged, a member that has not applied it no longer trusts its table.
		lagging, other, cutOff := c.Nodes[0], c.Nodes[1], c.Host(0)
		if s := lagging.Status(); s.Meta.Leader == s.ID {
			lagging, other, cutOff = other, lagging, c.Host(1)
		}
		for i := range c.Nodes {
			c.Host(i).SetLink(cutOff, simtest.Link{Cut: true})
		}
		_, revoked, err := other.ChangeAuth(t.Context(), &v2auth.Command{Op: v2auth.OpDeleteRole, Name: "role0"})
		_, current := lagging.LocalAuth()
		simtest.Of(t).Heal()
		if err != nil || current {
			t.Fatalf("the change: %v; the member without it trusts its table: %v", err, current)
		}
		expectAuth(t, lagging, revoked)

		// Neither a late proposal nor a second SeedAuth restores the role.
		for _, entry := range []string{
			`{"op":"authChange","nonce":"1","authVersion":1,"auth":{"op":"createRole","name":"role0"}}`,
			`{"op":"authSeed","authSeed":` + enabled.Encode() + `}`,
		} {
			if err := other.ProposeRaw(-1, []byte(entry)); err != nil {
				t.Fatal(err)
			}
		}
		expectAuth(t, other, revoked)
	})
}

func TestAuthSurvivesRestoreAndForce(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		old := clustertest.Start(t, clustertest.Options{SnapshotCount: 2})
		changeAuth(t, old.Nodes[0], v2auth.OpCreateUser, v2auth.Root)
		want := changeAuth(t, old.Nodes[0], v2auth.OpEnable, "")
		old.Stop(0)
		old.Restart(0)
		file, _ := clustertest.Backup(t, old.Nodes[0])

		c := clustertest.Restore(t, clustertest.Options{}, file)
		expectAuth(t, c.Nodes[0], want)
		want = changeAuth(t, c.Nodes[0], v2auth.OpCreateUser, "later")
		joined := c.Join(0)
		expectAuth(t, c.Nodes[joined], want)

		c.Stop(joined)
		c.Stop(0)
		c.Config(0).ForceNewCluster = true
		c.Restart(0)
		expectAuth(t, c.Nodes[0], want)
	})
}
