package cluster_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/cluster/offline"
	"github.com/witan-kv/witan/internal/simtest"
)

func TestRecoveryDoesNotLiftARefusedRestore(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := prepareJoinOnly(t, 3)
		c.Restart(0, 1, 2)
		c.Stop(0)
		restoreAlone(t, c, 0, backupWithOldKey(t))
		cfg := c.Config(0)
		cfg.GuardRestore = true
		record := filepath.Join(cfg.DataDir, "restore-refused")
		begin(t, c, 0).failsWith(record)

		if _, err := offline.Recover(t.Context(), cfg.Offline(), false); err == nil || !strings.Contains(err.Error(), record) {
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

func TestRestoreOfThreeIsRefusedPermanentlyOnlyBesideAQuorum(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		file := backupWithOldKey(t)
		c := clustertest.Start(t, clustertest.Options{Members: 3})
		letLeadAll(t, c.Nodes[2])
		restore := func(i int) {
			c.Stop(i)
			c.PutData(i, "")
			mustRestore(t, c.Config(i), file)
			c.Config(i).GuardRestore = true
		}
		restore(0)
		begin(t, c, 0).failsWith("restore-refused")

		t.Log("the last member has not yet noticed that its quorum is gone")
		restore(1)
		begin(t, c, 1).failsWith("a restore creates a new cluster")

		restore(2)
		begin(t, c, 0).failsWith("found earlier")
		c.Restart(1, 2)
		wantOldKey(t, c.Nodes[1])
	})
}
