package cluster_test

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/groupid"
	"github.com/witan-kv/witan/cluster/internal/nodetest"
	"github.com/witan-kv/witan/cluster/offline"
	"github.com/witan-kv/witan/cluster/peer"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/store"
)

// starting is a member whose Open runs in the background.
type starting struct {
	t         *testing.T
	log, told *simtest.Log // told has what clients get with their 503
	cancel    context.CancelFunc
	done      chan struct{}
	node      *cluster.Node
	err       error
}

// begin starts member i without waiting for it.
func begin(t *testing.T, c *clustertest.Cluster, i int) *starting {
	s := &starting{t: t, log: new(simtest.Log), told: new(simtest.Log), done: make(chan struct{})}
	cfg := *c.Config(i)
	cfg.Logger = zerolog.New(s.log)
	cfg.Waiting = func(what string) { _, _ = s.told.Write([]byte(what + "\n")) }
	var ctx context.Context
	ctx, s.cancel = context.WithCancel(t.Context())
	go func() {
		defer close(s.done)
		s.node, s.err = cluster.Open(ctx, cfg)
	}()
	t.Cleanup(func() {
		if s.stop(); t.Failed() {
			t.Logf("%s ended with %v:\n%s", cfg.Name, s.err, strings.Join(append(s.log.With(`"level":"warn"`), s.told.With()...), ""))
		}
	})
	return s
}

func (s *starting) ended() bool {
	select {
	case <-s.done:
		return true
	default:
		return false
	}
}

// waits returns when a line of l has all the parts. The member must still be starting.
func (s *starting) waits(l *simtest.Log, parts ...string) {
	s.t.Helper()
	poll.Until(s.t, strings.Join(parts, " … "), func() bool { return s.ended() || len(l.With(parts...)) > 0 })
	if s.ended() {
		s.t.Fatalf("the member does not wait: %v", s.err)
	}
}

// serves returns the member when its start has succeeded.
func (s *starting) serves() *cluster.Node {
	s.t.Helper()
	poll.Until(s.t, "the member has started", s.ended)
	if s.err != nil {
		s.t.Fatal(s.err)
	}
	return s.node
}

func (s *starting) stop() {
	s.cancel()
	if <-s.done; s.node != nil {
		if err := s.node.Close(); err != nil {
			s.t.Error(err)
		}
	}
}

// prepareAuto configures three members as the shipped deployments do.
func prepareAuto(t *testing.T, groups int) *clustertest.Cluster {
	c := clustertest.Prepare(t, clustertest.Options{Members: 3, Groups: groups})
	for i := range c.Nodes {
		c.Config(i).Join, c.Config(i).ReplaceLostSelf = cluster.JoinAuto, true
	}
	return c
}

// loseTwoDisks writes /old, stops three members, and empties the directories of the first two.
func loseTwoDisks(t *testing.T, c *clustertest.Cluster) {
	t.Helper()
	c.Restart(0, 1, 2)
	mustPut(t, c.Nodes[2], "/old", "v")
	for _, i := range []int{2, 1, 0} {
		c.Stop(i)
	}
	c.PutData(0, "")
	c.PutData(1, "")
}

func wantOldKey(t *testing.T, n *cluster.Node) {
	t.Helper()
	if got := mustGet(t, n, cluster.Read{Key: store.ParseKey("/old"), Quorum: true}); got.Event.Node.Value != "v" {
		t.Errorf("/old is %+v", got.Event.Node)
	}
}

func identityOf(t *testing.T, c *clustertest.Cluster, i int) *datadir.Identity {
	t.Helper()
	id, err := datadir.LoadIdentity(c.Config(i).DataDir)
	if err != nil || id == nil {
		t.Fatalf("member %d has no identity: %v", i, err)
	}
	return id
}

func TestAutoBootstrapsOnlyWithAllInitialMembers(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := prepareAuto(t, 1)
		a, b := begin(t, c, 0), begin(t, c, 1)
		for _, s := range []*starting{a, b} {
			s.waits(s.told, "it waits for m2="+c.Config(2).AdvertisePeerURLs[0]+" (connection refused); start every member")
		}
		c.Restart(2)
		mustPut(t, a.serves(), "/k", "v")
		b.serves()
		for i := range 3 {
			if id := identityOf(t, c, i); id.Joined || id.BootstrapID == 0 || id.BootstrapID != identityOf(t, c, 0).BootstrapID {
				t.Errorf("member %d: %+v", i, id)
			}
		}
	})
}

// Two members that have lost their disks wait for the third, and join it after its recovery.
func TestAutoWaitsForTheSurvivor(t *testing.T) {
	simtest.Long(t)
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := prepareAuto(t, 4)
		loseTwoDisks(t, c)
		a, b := begin(t, c, 0), begin(t, c, 1)
		a.waits(a.log, `"warn"`, "waiting until all founders", `["m2=`, "--initial-cluster-state=new")
		survivor := begin(t, c, 2)
		a.waits(a.told, "only 1 of 3", "(this member)", "m1=", "(it has no data)", "witan recover")
		survivor.waits(survivor.told, "m0=", "m1=", "(it has no data)", "witan recover")
		survivor.stop()
		if _, err := offline.Recover(t.Context(), c.Config(2).Offline()); err != nil {
			t.Fatal(err)
		}
		c.Restart(2)
		wantOldKey(t, a.serves())
		wantOldKey(t, b.serves())
	})
}

// With state new, two emptied members found the cluster again. The survivor keeps apart from them,
// and so does a recovery.
func TestSecondBootstrapIsKeptApart(t *testing.T) {
	simtest.Long(t)
	t.Parallel()
	for name, recorded := range map[string]bool{"this build": true, "an identity of an earlier release": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			simtest.Run(t, func(t *testing.T) {
				c := clustertest.Prepare(t, clustertest.Options{Members: 3, Groups: 2})
				loseTwoDisks(t, c)
				if id := identityOf(t, c, 2); !recorded {
					id.BootstrapID = 0
					if err := id.Save(c.Config(2).DataDir); err != nil {
						t.Fatal(err)
					}
				}
				c.Restart(0, 1)
				mustPut(t, c.Nodes[0], "/new", "v")
				c.Stop(0)
				c.Stop(1)
				_, err := offline.Survey(t.Context(), offline.Config{}, []string{c.Config(0).DataDir, c.Config(1).DataDir, c.Config(2).DataDir})
				if !errors.Is(err, peer.ErrOtherFounding) || !strings.Contains(err.Error(), `["/old"]`) {
					t.Errorf("the dry run: %v", err)
				}

				c.Config(2).Join, c.Config(2).ReplaceLostSelf = cluster.JoinAuto, true
				survivor := begin(t, c, 2)
				survivor.waits(survivor.told, "it catches up")
				log := nodetest.KeepLog(c, 0)
				c.Config(1).Logger = c.Config(0).Logger
				c.Restart(0, 1)
				survivor.waits(survivor.told, "m0=", "another founding", "witan recover")
				survivor.waits(survivor.log, `"error"`, "some of which are of another founding")
				poll.Until(t, "the new cluster warns", func() bool { return len(log.With("a member is of another founding", `"m2"`)) > 0 })

				// Neither a removal nor a recovery on one side ends the members of the other.
				if err := c.Nodes[0].RemoveMember(t.Context(), identityOf(t, c, 2).MemberID); err != nil {
					t.Fatal(err)
				}
				survivor.stop()
				survivor = begin(t, c, 2)
				survivor.waits(survivor.told, "m0=", "another founding")
				survivor.stop()
				c.Config(2).ForceNewCluster = true
				c.Restart(2)
				wantOldKey(t, c.Nodes[2])
				mustPut(t, c.Nodes[0], "/new", "still")
			})
		})
	}
}

// A forced member tells its own former members that they are removed, but not those of another
// bootstrap, whose directories may be the ones with the keys.
func TestForcedMemberExpelsOnlyItsBootstrap(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Prepare(t, clustertest.Options{Members: 3})
		loseTwoDisks(t, c)
		c.Restart(0, 1)
		c.Stop(0)
		c.Stop(1)
		c.Config(0).ForceNewCluster = true
		c.Restart(0)
		if err := rejectedStart(t, c.Config(1)); !errors.Is(err, cluster.ErrExpelled) {
			t.Errorf("a former member: %v", err)
		}
		survivor := begin(t, c, 2)
		survivor.waits(survivor.told, "m0=", "another founding")
	})
}

// Snapshots do not hold the bootstrap id. A member that gets one learns the id from the others, and
// a recovery compares directories even if none has it.
func TestBootstrapBehindSnapshot(t *testing.T) {
	simtest.Long(t)
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Prepare(t, clustertest.Options{SnapshotCount: 2})
		var dirs []string
		for range 2 {
			c.PutData(0, "")
			for range 6 { // each start adds entries to the meta group's log
				c.Restart(0)
				c.Stop(0)
			}
			c.Restart(0)
			nodetest.AwaitSnapshot(t, c, groupid.MetaShard)
			if len(dirs) == 1 {
				joined := c.Join(0)
				if got, want := identityOf(t, c, joined).BootstrapID, identityOf(t, c, 0).BootstrapID; got != want || got == 0 {
					t.Errorf("a new member has the founding %x, want %x", got, want)
				}
			}
			c.Stop(0)
			id := identityOf(t, c, 0)
			id.BootstrapID, dirs = 0, append(dirs, c.CopyData(0))
			if err := id.Save(dirs[len(dirs)-1]); err != nil {
				t.Fatal(err)
			}
		}
		if _, err := offline.Survey(t.Context(), offline.Config{}, dirs); !errors.Is(err, peer.ErrOtherFounding) || !strings.Contains(err.Error(), "not recorded") {
			t.Errorf("the dry run: %v", err)
		}
	})
}

// backupWithOldKey returns a backup that holds /old.
func backupWithOldKey(t *testing.T) []byte {
	t.Helper()
	c := clustertest.Start(t, clustertest.Options{})
	mustPut(t, c.Nodes[0], "/old", "v")
	file, _ := clustertest.Backup(t, c.Nodes[0])
	c.Stop(0)
	return file
}

func mustRestore(t *testing.T, cfg *cluster.Config, file []byte) {
	t.Helper()
	if _, err := offline.Restore(t.Context(), cfg.Offline(), bytes.NewReader(file), offline.DefaultIndexBump); err != nil {
		t.Fatal(err)
	}
}

// One restored member and two empty ones wait, and go on once a second one is restored.
func TestRestoredMemberBesideEmptyOnes(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c, file := prepareAuto(t, 1), backupWithOldKey(t)
		mustRestore(t, c.Config(0), file)
		restored, a, b := begin(t, c, 0), begin(t, c, 1), begin(t, c, 2)
		a.waits(a.told, "m0=", "(it holds a restored backup)", "run witan restore on them")
		restored.waits(restored.told, "m1=", "(it has no data)", "run witan restore on them")
		a.stop()
		asNew := *c.Config(1)
		asNew.Join = cluster.JoinNew
		if err := rejectedStart(t, &asNew); !strings.Contains(err.Error(), "holds a restored backup") {
			t.Errorf("with state new: %v", err)
		}
		mustRestore(t, c.Config(1), file)
		c.Restart(1)
		wantOldKey(t, restored.serves())
		wantOldKey(t, b.serves())
	})
}

// A member that is rejected keeps a directory with keys, although it may replace itself.
func TestRejectedMemberKeepsItsKeys(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c, file := clustertest.Start(t, clustertest.Options{Members: 3}), backupWithOldKey(t)
		cfg := c.Config(0)
		cfg.Join, cfg.ReplaceLostSelf = cluster.JoinAuto, true
		mustPut(t, c.Nodes[0], "/old", "v")
		c.Stop(0)
		id := identityOf(t, c, 0)
		id.Published, id.Instance = false, id.Instance+1 // as if it had replicated keys in another cluster, but never served
		if err := id.Save(cfg.DataDir); err != nil {
			t.Fatal(err)
		}
		kept := func(want string) {
			t.Helper()
			before := identityOf(t, c, 0).Instance
			if err := rejectedStart(t, cfg); !strings.Contains(err.Error(), want) {
				t.Errorf("got %v, want %q", err, want)
			}
			if _, err := os.Stat(filepath.Join(cfg.DataDir, "group-0")); err != nil || identityOf(t, c, 0).Instance != before {
				t.Errorf("the directory was discarded: %v", err)
			}
		}
		kept("another data directory")
		c.PutData(0, "")
		mustRestore(t, cfg, file)
		kept("holds a restored backup, and is left as it is")
		kept("start with --initial-cluster-state=existing")
	})
}

// Founders must agree on the number of groups, which the ids do not cover.
func TestInitialMemberWithOtherGroups(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Prepare(t, clustertest.Options{Members: 3})
		c.Config(2).Groups = 2
		early := begin(t, c, 2)
		early.waits(early.told, "it catches up")
		c.Restart(0, 1)
		poll.Until(t, "the founder has stopped", early.ended)
		if early.err == nil || !strings.Contains(early.err.Error(), "it has 1 groups, this member 2") {
			t.Errorf("got %v", early.err)
		}
	})
}
