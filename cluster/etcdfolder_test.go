package cluster_test

import (
	"os/exec"
	"testing"

	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/internal/simtest"
)

func TestSwappedEtcdFolderStopsTheStart(t *testing.T) {
	t.Parallel()
	const (
		etcdData = "mkdir -p member/snap; echo old >member/snap/db; touch -t 200101010000 member/snap/db; "
		upgrade  = "rm etcd-fingerprint; touch -t 200201010000 identity.json; " // release 0.8.0 has run last
	)
	for name, tc := range map[string]struct {
		before, after string // shell commands before the first start, and between the two
		stops         bool
	}{
		"it appears with old times":     {"", etcdData, true},
		"it is replaced":                {etcdData, "echo new >member/snap/db", true},
		"it is a link":                  {"", etcdData + "mv member staged; ln -s staged member", true},
		"it holds a restore of witan":   {"", "mkdir member; cp identity.json member", true},
		"it is replaced in an upgrade":  {etcdData, upgrade + "echo new >member/snap/db", true},
		"it is unchanged in an upgrade": {etcdData, upgrade, false},
		"it is copied":                  {etcdData, "mv member old; cp -R old member; chmod -R g+w member", false},
		"it becomes readable":           {etcdData, "sed -i.old 's/^[^ ]*/unreadable/' etcd-fingerprint", false},
		"an unreadable one is replaced": {etcdData, "printf 'unreadable 1' >etcd-fingerprint", true},
		"it is deleted":                 {etcdData, "rm -r member", false},
		"it has no files":               {"", "mkdir -p member/wal", false},
	} {
		t.Run(name, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T) {
				c := prepareJoinOnly(t, 1)
				inDataDir(t, c, tc.before)
				c.Restart(0)
				mustPut(t, c.Nodes[0], "/old", "v")
				c.Stop(0)
				inDataDir(t, c, tc.after)
				if tc.stops {
					begin(t, c, 0).failsWith("witan restore SNAPSHOT")
					c.Config(0).ForceNewCluster = true
					begin(t, c, 0).failsWith("witan restore SNAPSHOT")
					c.Config(0).ForceNewCluster = false
					inDataDir(t, c, "mv member aside")
				}
				c.Restart(0)
				wantOldKey(t, c.Nodes[0])
			})
		})
	}
}

func TestRestoreIntoAVolumeWithHiddenFiles(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Prepare(t, clustertest.Options{})
		inDataDir(t, c, "mkdir -p .snapshot/hourly/raft .zfs lost+found @eaDir '#recycle'; touch .gitkeep")
		mustRestore(t, c.Config(0), backupWithOldKey(t))
		c.Restart(0)
		wantOldKey(t, c.Nodes[0])
	})
}

func inDataDir(t *testing.T, c *clustertest.Cluster, script string) {
	t.Helper()
	if out, err := exec.Command("sh", "-ec", `mkdir -p "$0"; cd "$0"; `+script, c.Config(0).DataDir).CombinedOutput(); err != nil {
		t.Fatalf("%s: %v: %s", script, err, out)
	}
}
