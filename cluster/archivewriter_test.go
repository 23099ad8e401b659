package cluster_test

import (
	"context"
	"io"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/archive"
	"github.com/witan-kv/witan/cluster/archive/archivetest"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/cluster/internal/nodetest"
	"github.com/witan-kv/witan/cluster/offline"
	"github.com/witan-kv/witan/cluster/v2auth"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

func runArchiveWriter(t *testing.T, n *cluster.Node, target archive.Target) (stop func()) {
	w := archive.NewWriter(archive.WriterConfig{Member: n.ArchiveMember(), Target: target, Interval: time.Hour, Keep: 1, Log: zerolog.Nop()})
	ctx, cancel := context.WithCancel(t.Context())
	var wg sync.WaitGroup
	wg.Go(func() { w.Run(ctx) })
	time.Sleep(time.Second)
	return func() { cancel(); wg.Wait() }
}

// archivedFiles returns the number of stores in each base, and all records.
func archivedFiles(t *testing.T, target archive.Target) (stores []int, records []archive.Record) {
	t.Helper()
	names, _ := archivetest.Walk(t.Context(), target, archive.Root, archive.ParseName)
	for _, n := range names {
		file, _ := target.Get(t.Context(), n.String())
		if n.Base {
			h, err := archive.ReadBase(file, n, func(archive.Store, io.Reader) error { return nil })
			if stores = append(stores, len(h.Stores)); err != nil {
				t.Fatal(err)
			}
			continue
		}
		more, err := archive.ReadPiece(file, n)
		if records = append(records, more...); err != nil {
			t.Fatal(err)
		}
	}
	return stores, records
}

func TestLearnerWithWrongClockArchives(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 2, Groups: 2})
		learner := c.JoinLearner(0)
		c.Stop(learner)
		c.Config(learner).WallClock = func() time.Time { return time.Now().Add(-time.Hour) }
		c.Restart(learner)
		target := new(archivetest.Target)
		stop := runArchiveWriter(t, c.Nodes[learner], target)
		defer stop()

		start := time.Now()
		nodetest.V3Put(t, nodetest.Space(t, c.Nodes[0]), "k", "in v3", 0)
		if _, err := c.Nodes[0].Do(t.Context(), withTTL("/expires", 12, false), 0); err != nil {
			t.Fatal(err)
		}
		if _, _, err := c.Nodes[0].ChangeAuth(t.Context(), &v2auth.Command{Op: v2auth.OpCreateRole, Name: "auditor"}); err != nil {
			t.Fatal(err)
		}
		time.Sleep(11 * time.Second)
		_, records := archivedFiles(t, target)
		for _, text := range []string{"in v3", "expires", "auditor"} {
			if !slices.ContainsFunc(records, func(r archive.Record) bool {
				if r.Users != nil {
					r.Entry = r.Users.V2
				}
				return strings.Contains(string(r.Entry), text) && r.Time.Sub(start).Abs() < time.Second
			}) {
				t.Fatalf("no record has %q at its true time", text)
			}
		}
		if last := records[len(records)-1]; last.Time.Sub(start) > 7*time.Second {
			t.Error("a piece was saved for clock advances alone")
		}
		time.Sleep(4 * time.Second)
		_, records = archivedFiles(t, target)
		if last := records[len(records)-1]; last.Time.Sub(start) < 11*time.Second {
			t.Error("the expiry was not saved")
		}
	})
}

func TestGainAndSnapshotBeginNewChains(t *testing.T) {
	simtest.Long(t)
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Prepare(t, clustertest.Options{Members: 3, SnapshotCount: 10})
		c.Config(2).MaxClusterVersion = 1
		c.Restart(0, 1, 2)
		target := new(archivetest.Target)
		stop := runArchiveWriter(t, c.Nodes[0], target)
		defer stop()
		c.Stop(2)
		c.Config(2).MaxClusterVersion = 0
		c.Restart(2)
		nodetest.Space(t, c.Nodes[0])
		time.Sleep(4 * time.Second)

		simtest.Partition([]*simtest.Host{c.Host(0)}, []*simtest.Host{c.Host(1), c.Host(2)})
		time.Sleep(15 * time.Second)
		for range 60 {
			mustPut(t, c.Nodes[1], "/k", "v")
			time.Sleep(50 * time.Millisecond)
		}
		simtest.Of(t).Heal()
		time.Sleep(10 * time.Second)
		if stores, _ := archivedFiles(t, target); !slices.Equal(stores, []int{1, 2, 2}) {
			t.Errorf("the bases have %v stores", stores)
		}
	})
}

// Two members cannot outvote a wrong clock, so the end of the archive must not go by times.
func TestLatestPassesOverMisdatedChain(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c, target := clustertest.Start(t, clustertest.Options{Members: 2}), new(archivetest.Target)
		c.Stop(0)
		c.Config(0).WallClock = func() time.Time { return time.Now().Add(time.Hour) }
		c.Restart(0)
		for _, n := range c.Nodes {
			stop := runArchiveWriter(t, n, target)
			mustPut(t, n, "/k", "v")
			stop()
		}
		r := archive.Reader{Target: target, Load: (&offline.Config{DataDir: t.TempDir(), Logger: zerolog.Nop()}).LoadBase}
		if err := r.Open(t.Context()); err != nil || time.Until(r.End()) < time.Minute {
			t.Fatalf("no chain is misdated: %v, %v", r.End(), err)
		}
		if got, err := r.Replay(t.Context(), archive.Latest, io.Discard); err != nil || got.Member != c.Config(1).Name {
			t.Errorf("got %+v, %v", got, err)
		}
	})
}
