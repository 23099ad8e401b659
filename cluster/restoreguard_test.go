package cluster_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/offline"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

func TestRecoveryDoesNotLiftARefusedRestore(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := prepareJoinOnly(t, 3)
		c.Restart(0, 1, 2)
		c.Stop(0)
		restoreAlone(t, c, 0, backupWithOldKey(t))
		cfg := c.Config(0)
		record := filepath.Join(cfg.DataDir, "restore-refused")
		begin(t, c, 0).failsWith(record)

		if _, err := offline.Recover(t.Context(), cfg.Offline()); err == nil || !strings.Contains(err.Error(), record) {
			t.Errorf("the recovery returns %v", err)
		}
		cfg.ForceNewCluster = true
		begin(t, c, 0).failsWith(record)

		c.Stop(1)
		c.Stop(2)
		if err := os.Remove(record); err != nil {
			t.Fatal(err)
		}
		c.Restart(0)
		wantOldKey(t, c.Nodes[0])
	})
}

func TestMembersAreRestoredOneAfterAnother(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		file := backupWithOldKey(t)
		c := clustertest.Start(t, clustertest.Options{Members: 3})
		letLeadAll(t, c.Nodes[2])
		for i := range 3 {
			c.Stop(i)
			c.PutData(i, "")
			mustRestore(t, c.Config(i), file)
			if i < 2 {
				begin(t, c, i).failsWith("a restore creates a new cluster")
			}
		}

		t.Log("release 0.8.0 has recorded a refusal on the second member")
		dir := c.Config(1).DataDir
		id, err := datadir.LoadIdentity(dir)
		if err != nil {
			t.Fatal(err)
		}
		record := fmt.Appendf(nil, "member %x, lineage %q\nthe other cluster has a quorum\n", id.MemberID, id.Lineage)
		if err := os.WriteFile(filepath.Join(dir, "restore-refused"), record, 0o600); err != nil {
			t.Fatal(err)
		}
		c.Restart(0, 1, 2)
		for _, n := range c.Nodes {
			wantOldKey(t, n)
		}
	})
}

func TestStrayMemberDoesNotLockOutARestoredOne(t *testing.T) {
	t.Parallel()
	simtest.Long(t)
	for name, tc := range map[string]struct{ served, otherHasKeys, exits, lockedOut bool }{
		"first start beside an empty member": {exits: true},
		"first start beside a live member":   {otherHasKeys: true, exits: true, lockedOut: true},
		"restart beside an empty member":     {served: true},
		"restart beside a live member":       {served: true, otherHasKeys: true, exits: true, lockedOut: true},
	} {
		t.Run(name, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T) {
				c := prepareJoinOnly(t, 2)
				restoreAlone(t, c, 1, backupWithOldKey(t))
				if tc.served {
					c.Restart(1)
					c.Stop(1)
				}
				c.Restart(0)
				if tc.otherHasKeys {
					mustPut(t, c.Nodes[0], "/k", "v")
				}
				if tc.exits {
					begin(t, c, 1).failsWith(wasRestored)
					c.Stop(0)
				}
				if tc.lockedOut {
					begin(t, c, 1).failsWith("found earlier")
					return
				}
				wantOldKey(t, begin(t, c, 1).serves())
			})
		})
	}
}
