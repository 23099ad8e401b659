package cluster_test

import (
	"os/exec"
	"testing"

	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

func TestSwappedEtcdFolderStopsTheStart(t *testing.T) {
	t.Parallel()
	simtest.Long(t)
	const (
		etcdData = "mkdir -p member/snap member/wal; echo old | tee member/snap/db member/snap/1.snap member/wal/0.wal member/wal/1.wal; " +
			"touch -t 200101010000 member/*/* member; "
		after09 = "rm -f etcd-checksums; "                                               // release 0.9.0 has run last
		after08 = after09 + "rm etcd-fingerprint; touch -t 200201010000 identity.json; " // release 0.8.0 has
		copied  = "mv member old; cp -R old member; chmod -R g+w member; "
		swapped = "mv member old; cp -Rp old member; echo new >member/snap/db; touch -t 200001010000 member/snap/db member; "
	)
	for name, tc := range map[string]struct {
		before, after string // shell commands before the first start, and between the two
		stops         bool
	}{
		"it appears with old times":                {"", etcdData, true},
		"it is replaced":                           {etcdData, "echo new >member/snap/db", true},
		"it is a link":                             {"", etcdData + "mv member staged; ln -s staged member", true},
		"it holds a restore of witan":              {"", "mkdir member; cp identity.json member", true},
		"it is replaced by an older one":           {etcdData, swapped, true},
		"it is copied":                             {etcdData, copied, false},
		"its log is deleted":                       {etcdData, "rm -r member/wal", false},
		"its old files are deleted":                {etcdData, "rm member/wal/0.wal member/snap/1.snap", false},
		"it is copied without its log":             {etcdData, "rm -r member/wal; " + copied, false},
		"it becomes readable":                      {etcdData, after09 + "sed -i.old 's/^[^ ]*/unreadable/' etcd-fingerprint", false},
		"an unreadable one is replaced":            {etcdData, after09 + "printf 'unreadable 1' >etcd-fingerprint", true},
		"after 0.9.0, it appears":                  {"", after09 + etcdData + "rm -r member/wal", true},
		"after 0.9.0, it is replaced":              {etcdData, after09 + swapped, true},
		"after 0.9.0, its database is replaced":    {etcdData, after09 + "touch -t 200201010000 identity.json; echo new >member/snap/db", true},
		"after 0.9.0, it is copied":                {etcdData, after09 + copied, false},
		"after 0.9.0, its log is deleted":          {etcdData, after09 + "rm -r member/wal", false},
		"after 0.9.0, its old log is deleted":      {etcdData, after09 + "rm member/wal/0.wal", false},
		"after 0.8.0, it is unchanged":             {etcdData, after08, false},
		"after 0.8.0, it is copied":                {etcdData, after08 + copied, false},
		"after 0.8.0, it holds a restore of witan": {"", after08 + "mkdir member; cp identity.json member", true},
		"it is deleted":                            {etcdData, "rm -r member", false},
		"it has no files":                          {"", "mkdir -p member/wal", false},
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
		inDataDir(t, c, "mkdir -p data etcd/data") // from the image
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
