package cluster_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/store/timeindex"
)

func TestVersionsSurviveTheReplacementOfEveryMember(t *testing.T) {
	t.Parallel()
	simtest.Long(t)
	forGroups(t, func(t *testing.T, groups int) {
		c := clustertest.Start(t, clustertest.Options{Members: 3, Groups: groups, EventHistory: 5, SnapshotCount: 10})
		set := func(key, value string, ttl int64) {
			time.Sleep(10 * time.Millisecond)
			mustDo(t, c.Nodes[0], store.Command{
				Op: store.OpSet, Key: store.ParseKey(key), Value: value, HasTTL: ttl > 0, TTL: ttl, Time: time.Now().UnixMilli(), User: "ann",
			})
		}
		set("/app/db", "good", 0)
		then := time.Now()
		set("/app/db", "typo", 0)
		for range 100 {
			set("/app/alive", "", 3600)
		}
		for i := range c.Nodes {
			wipe(c, i)
			c.Restart(i)
		}
		for _, n := range c.Nodes {
			page := mustGet(t, n, cluster.Read{Key: store.ParseKey("/app/db"), Quorum: true, History: &store.RevisionQuery{Limit: 9}}).History
			if r := page.Revisions; len(r) != 2 || r[1].Event.Node.Value != "good" || r[1].User != "ann" || page.Since != 0 {
				t.Fatalf("the history is %+v", page)
			}
			a, err := n.Get(t.Context(), cluster.Read{Recursive: true, Partial: true, Time: &timeindex.Query{At: then, Now: time.Now()}})
			if err != nil {
				t.Fatal(err)
			}
			nodes, err := clustertest.ReadAll(a.Tree)
			var unknown []string
			for _, gap := range a.Tree.Gaps() {
				unknown = append(unknown, gap.Path)
			}
			if a.Tree.Close(); err != nil || len(nodes) != 1 || nodes[0].Nodes[0].Value != "good" || fmt.Sprint(unknown) != "[/app/alive]" {
				t.Errorf("the root had %v, and %s are unknown: %v", nodes, unknown, err)
			}
		}
	})
}
