package cluster_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

const wasRestored = "was restored from a backup, and does not serve"

// restoreAlone restores a machine as witan restore --cluster-key does, and lists all machines in its --join.
func restoreAlone(t *testing.T, c *clustertest.Cluster, i int, file []byte) {
	t.Helper()
	c.PutData(i, "")
	c.Config(i).InitialCluster = []cluster.Peer{{Name: c.Config(i).Name, URLs: c.Config(i).AdvertisePeerURLs}}
	mustRestore(t, c.Config(i), file)
	joinAll(c, i)
}

func TestRestoredMemberGivesWayToQuorum(t *testing.T) {
	t.Parallel()
	simtest.Long(t)
	simtest.Run(t, func(t *testing.T) {
		c := prepareJoinOnly(t, 3)
		c.Restart(0, 1, 2)
		mustPut(t, c.Nodes[0], "/old", "v")
		file, _ := clustertest.Backup(t, c.Nodes[0])
		c.Stop(0)
		restoreAlone(t, c, 0, file)
		begin(t, c, 0).failsWith(wasRestored)

		t.Log("the others have yet to elect a leader, and --join names one of them")
		c.Stop(1)
		c.Stop(2)
		restoreAlone(t, c, 0, file)
		c.Config(0).InitialCluster = c.Config(0).InitialCluster[:2]
		first, second := begin(t, c, 1), begin(t, c, 2)
		time.Sleep(100 * time.Millisecond)
		begin(t, c, 0).failsWith(wasRestored)
		mustPut(t, first.serves(), "/k", "v")

		t.Log("a minority and a silent machine hold up nobody")
		second.stop()
		restoreAlone(t, c, 0, file)
		simtest.Partition([]*simtest.Host{c.Host(0)}, []*simtest.Host{c.Host(2)})
		time.Sleep(5 * time.Second)
		begun := time.Now()
		if c.Restart(0); time.Since(begun) > 5*time.Second {
			t.Errorf("the start took %v", time.Since(begun))
		}
		wantOldKey(t, c.Nodes[0])
	})
}

func TestOneOfSeveralRestoredMembersRemains(t *testing.T) {
	t.Parallel()
	for _, apart := range []time.Duration{0, 12 * time.Millisecond, time.Second} {
		t.Run(fmt.Sprint(apart), func(t *testing.T) {
			if apart > 0 {
				simtest.Long(t)
			}
			simtest.Run(t, func(t *testing.T) {
				c, file := prepareJoinOnly(t, 3), backupWithOldKey(t)
				var starts []*starting
				for i := range 3 {
					restoreAlone(t, c, i, file)
				}
				for i := range 3 {
					starts = append(starts, begin(t, c, i))
					time.Sleep(apart)
				}
				var gone []int
				for i, s := range starts {
					if poll.Until(t, "the start has ended", s.ended); s.err != nil && strings.Contains(s.err.Error(), wasRestored) {
						gone = append(gone, i)
					}
				}
				if len(gone) != 2 {
					t.Fatalf("the members %v have given way", gone)
				}
				c.PutData(gone[0], "")
				c.Restart(gone[0])
				wantOldKey(t, c.Nodes[gone[0]])
			})
		})
	}
}

func TestRestoredMemberRemembersItsRefusal(t *testing.T) {
	t.Parallel()
	simtest.Long(t)
	simtest.Run(t, func(t *testing.T) {
		c := prepareJoinOnly(t, 3)
		c.Restart(0, 1, 2)
		mustPut(t, c.Nodes[0], "/old", "v")
		file, _ := clustertest.Backup(t, c.Nodes[0])
		c.Stop(0)
		restoreAlone(t, c, 0, file)
		record := filepath.Join(c.Config(0).DataDir, "restore-refused")
		begin(t, c, 0).failsWith("delete the file " + record)
		c.Stop(1)
		begin(t, c, 0).failsWith("found earlier")

		t.Log("after the documented step, it serves beside a minority")
		time.Sleep(5 * time.Second)
		if err := os.Remove(record); err != nil {
			t.Fatal(err)
		}
		c.Restart(0)
		wantOldKey(t, c.Nodes[0])
		if got := failureOf(c.Nodes[0]); got != "" {
			t.Fatal(got)
		}

		t.Log("the quorum returns")
		c.Restart(1)
		if got := failureOf(c.Nodes[0]); !strings.Contains(got, "may hold writes") {
			t.Fatalf("the restored member fails with %q", got)
		}
		stopEvery(c)
		begin(t, c, 0).failsWith("found earlier")
	})
}

func TestRestoredPodStopsOnlyForItsOwnCluster(t *testing.T) {
	simtest.Long(t)
	runWithDNS(t, func(t *testing.T) {
		p := startPods(t, "ours", 3)
		other := startPods(t, "theirs", 2)
		file, _ := clustertest.Backup(t, p.running[0].node)
		p.stop(0)
		p.PutData(0, "")
		alone := *p.Config(0)
		alone.InitialCluster = alone.InitialCluster[:1]
		mustRestore(t, &alone, file)
		p.setRecord(1, simtest.Record{Host: other.Host(0)})
		p.setRecord(2, simtest.Record{})
		p.start(0, p.Host(0))
		if got := failureOf(p.running[0].serves()); got != "" {
			t.Fatal(got)
		}
		p.publish(1)
		p.start(0, p.stop(0))
		p.running[0].failsWith(wasRestored)
	})
}
