package cluster_test

import (
	"slices"
	"testing"
	"time"

	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/cluster/offline"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// setBackManyStarts is setBackMajority for copies that m2 calls old. m2 compares no hashes, as if the others had
// forgotten its position.
func setBackManyStarts(t *testing.T) *clustertest.Cluster {
	c := setBackMajority(t, func(c *clustertest.Cluster) {
		for range 4 {
			stopEvery(c)
			c.Restart(0, 1, 2)
		}
		mustPut(t, c.Nodes[0], "/k", "lost")
	})
	for range 20 {
		mustPut(t, c.Nodes[0], "/k", "new")
	}
	c.Config(2).SkipInitialCorruptCheck = true
	return c
}

func TestOnePeerLocksNoMajorityOut(t *testing.T) {
	simtest.Long(t)
	t.Parallel()
	for name, down := range map[string][]int{"one reboots": {0}, "both reboot": {0, 1}} {
		t.Run(name, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T) {
				c := setBackManyStarts(t)
				for _, i := range down {
					c.Stop(i)
				}
				third := begin(t, c, 2)
				time.Sleep(20 * time.Second)
				c.Restart(down...)
				expectRunning(t, c.Nodes[:2]...)
				third.failsWith("majority")
				expectRejection(t, c.Config(2), "found earlier")
			})
		})
	}
}

// The lost past has removed m1.
func TestOnePeerRemovesNobody(t *testing.T) {
	simtest.Long(t)
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := setBackMajority(t, func(c *clustertest.Cluster) {
			if err := c.Nodes[0].RemoveMember(t.Context(), c.Nodes[1].Status().ID); err != nil {
				t.Fatal(err)
			}
		})
		c.Stop(0)
		third := begin(t, c, 2)
		select {
		case <-c.Nodes[1].Removed():
			t.Fatal("it takes itself for removed")
		case <-time.After(20 * time.Second):
		}
		third.stop()
		c.Restart(0)
	})
}

// m0 is an old copy, m1 has missed the same write, and only m2 knows.
func TestOldCopyWaitsOnOnePeersWord(t *testing.T) {
	simtest.Long(t)
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 3})
		c.Stop(1)
		c.Stop(0)
		older := c.CopyData(0)
		for range 2 {
			c.Restart(0)
			mustPut(t, c.Nodes[2], "/old", "v")
			c.Stop(0)
		}
		c.PutData(0, older)
		for range 3 { // restarts do not make it look newer
			old := begin(t, c, 0)
			old.waits(old.log, "older copy; waiting for the others")
			old.stop()
		}
		old := begin(t, c, 0)
		old.waits(old.told, "m2 says", "start the other members")
		c.Stop(2)
		behind := begin(t, c, 1)
		if time.Sleep(20 * time.Second); old.ended() || behind.ended() {
			t.Fatalf("they do not wait: %v, %v", old.err, behind.err)
		}
		c.Restart(2)
		wantOldKey(t, behind.serves())
		old.failsWith("older copy")
		expectRejection(t, c.Config(0), "found earlier")
	})
}

func TestSurveyFindsDifferentPasts(t *testing.T) {
	simtest.Long(t)
	t.Parallel()
	for name, setBack := range map[string]func(*testing.T) *clustertest.Cluster{
		"lower boot counts": setBackManyStarts,
		"equal boot counts": func(t *testing.T) *clustertest.Cluster {
			return setBackMajority(t, func(c *clustertest.Cluster) { mustPut(t, c.Nodes[0], "/k", "lost") })
		},
	} {
		t.Run(name, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T) {
				c := setBack(t)
				c.Stop(0)
				c.Stop(1)
				dirs := []string{c.Config(0).DataDir, c.Config(1).DataDir, c.Config(2).DataDir}
				found, err := offline.Survey(t.Context(), offline.Config{}, dirs)
				if err != nil {
					t.Fatal(err)
				}
				for i, want := range [][]string{dirs[2:], dirs[2:], dirs[:2]} {
					if s := found[i]; !slices.Equal(s.OtherPasts, want) || len(s.Damage.Faults) > 0 {
						t.Errorf("m%d: %+v", i, s)
					}
				}
			})
		})
	}
}
