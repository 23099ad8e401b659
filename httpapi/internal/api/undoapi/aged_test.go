package undoapi_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/formats"
	"github.com/witan-kv/witan/internal/testutil/agedtest"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/internal/undo"
)

// indexOf sends a request that must succeed, and returns the index of its response.
func indexOf(s *apitest.Site, line, body string) string {
	s.T.Helper()
	method, target, _ := strings.Cut(line, " ")
	resp, text := apitest.Request(s.T, s.Address, method, target, body)
	if resp.StatusCode/100 != 2 {
		s.T.Fatalf("%s: %s", line, text)
	}
	return resp.Header.Get("X-Etcd-Index")
}

func TestUndoOnAnAgedAndBusyCluster(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		s := apitest.StartSite(t, clustertest.Options{EventHistory: agedtest.EventHistory}, httpapi.Config{})
		aged := agedtest.Start(t, agedtest.Options{URLs: []string{"http://" + s.Address}})
		own := func() map[string]string {
			tree := s.Tree()
			maps.DeleteFunc(tree, func(key, _ string) bool { return !undo.Within(key, "/m") && !undo.Within(key, "/n") })
			return tree
		}
		s.Write("/services/billing/url=db1", "/services/mail/url=db2", "/config/k=", "/shop/a=0", "/shop/b=0", "/m/k=", "/n/k=")
		move := s.Write("/config/billing/url=db1", "-/services/billing")
		splitMove := s.Write("/config/mail=db2") + ".." + s.Write("-/services/mail")
		deployed := s.Settings("PUT", "/fleet", `{"added":{"a":1,"b":2}}`, 200, "").Index.String()
		aged.Pause()
		adjacent := s.Write("/shop/a=1") + ".." + s.Write("/shop/b=1")
		aged.Resume()

		// The model is the tree before each change.
		var indexes []string
		var trees []map[string]string
		random := rand.New(rand.NewPCG(1, 2))
		for round := 0; len(indexes) < 40; round++ {
			key := func() string {
				return []string{"/m", "/n"}[random.IntN(2)] + []string{"/a", "/b", "/a/a", "/a/b", "/b/c/d"}[random.IntN(5)]
			}
			set := fmt.Sprint("=", round)
			batches := [][]string{{key() + set}, {"-" + key()}, {key() + set, "-" + key()}, {key() + set, key() + set, "/m/k="}}
			before := own()
			if index, err := s.Try(batches[random.IntN(len(batches))]...); err == nil && !maps.Equal(before, own()) {
				indexes = append(indexes, index)
				trees = append(trees, before)
			}
		}
		aged.Evict()
		aged.Step()
		for i, index := range slices.Backward(indexes) {
			s.Expect("POST /v2/undo?index="+index, 200, `"complete":true`)
			if got := own(); !maps.Equal(got, trees[i]) {
				t.Fatalf("the undo of %s gives %v, want %v", index, got, trees[i])
			}
		}
		for _, root := range []string{"", "/fleet"} {
			s.Expect("POST /v2/undo"+root+"?dryRun=true&index="+deployed, 200, `"complete":true`)
			s.Expect("POST /v2/undo"+root+"?dryRun=true&index="+deployed, 200, `"remove":3`)
		}
		s.Expect("POST /v2/undo?index="+adjacent, 200, `"complete":true`)

		for _, root := range []string{"", "/config", "/config/billing"} {
			s.Expect("POST /v2/undo"+root+"?index="+move, 409, `"reason":"incomplete"`)
			s.Expect("POST /v2/undo"+root+"?partial=true&index="+move, 200, `"complete":false,"batches":0`)
		}
		s.Expect("POST /v2/undo?dryRun=true&index="+move, 200, `deleteAdded=true.","keys":["/config/billing/url"]`)
		s.Expect("POST /v2/undo?partial=true&deleteAdded=true&index="+move, 200, `"remove":2`)
		s.Expect("POST /v2/undo?partial=true&index="+splitMove, 200, `"kept":["/config/mail"]`)
	})
}

func TestUndoKeepsTheOnlyCopy(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		s := apitest.StartSite(t, clustertest.Options{}, httpapi.Config{})
		s.Write("/old/k=v", "/services/k=v", "/services/j=v")
		first := s.Write("/new/j=v")
		s.Write("-/services/j")
		around := first + ".." + s.Write("/new/note=1")
		move := s.Write("/new/k=v", "-/old/k")
		splitMove := s.Write("/new/split=v") + ".." + s.Write("-/services/k")
		poll.Until(t, "the version has risen", func() bool { return s.Status().Upgrade.Cluster == formats.Cluster })
		s.Expect("POST /v2/forget/old/k", 200, "")
		s.Expect("POST /v2/undo/new?index="+move, 409, `"reason":"incomplete","keys":["/new/k"]`)
		s.Expect("POST /v2/undo?partial=true&index="+move, 200, `"kept":["/new/k"]`)
		s.Expect("POST /v2/undo/new?partial=true&index="+move, 200, `"kept":["/new/k"]`)
		s.Expect("POST /v2/undo?partial=true&index="+around, 200, `"kept":["/new/j","/new/note"]`)
		s.Expect("POST /v2/undo/new?index="+around, 200, `"remove":2`)
		s.Expect("POST /v2/undo?partial=true&index="+splitMove, 200, `"kept":["/new/split"]`)
	})
}

func TestUndoWithALostValueWritesNothing(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		s := apitest.StartSite(t, clustertest.Options{}, httpapi.Config{})
		s.Write("/app/host=1", "/app/port=1")
		undo := "POST /v2/undo/app?index=" + s.Write("/app/host=2", "/app/port=2")
		poll.Until(t, "the version has risen", func() bool { return s.Status().Upgrade.Cluster == formats.Cluster })
		s.Expect("POST /v2/forget/app/host", 200, "")
		deployed := s.Tree()
		s.Expect(undo+"&dryRun=true", 200, `"complete":false`)
		s.Expect(undo, 409, `"reason":"incomplete"`)
		s.Expect(undo+"&skipChanged=true&deleteAdded=true", 409, "partial=true")
		s.ExpectTree(deployed)
		s.Expect(undo+"&partial=true", 200, `"complete":false,"batches":1`)
		s.ExpectTree(map[string]string{"/app": "/", "/app/host": "2", "/app/port": "1"})
	})
}

func TestUndoAndQueues(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		s := apitest.StartSite(t, clustertest.Options{}, httpapi.Config{})
		s.Write("/shop/host=good", "/queues/q/jobs/done=1", "/topics/t/_subscribers/s/position=1")
		first := s.Write("/shop/host=bad")
		added := indexOf(s, "POST /v2/queues/q/jobs", "waiting")
		moved := s.Write("-/queues/q/jobs/done", "/topics/t/_subscribers/s/position=2")
		want := s.Tree()
		want["/shop/host"] = "good"
		span := first + ".." + s.Write("/shop/port=bad")
		s.Expect("POST /v2/undo?dryRun=true&index="+span, 200, `"keys":["/queues","/topics"]`)
		s.Expect("POST /v2/undo?index="+span, 200, `"complete":true`)
		s.Expect("POST /v2/undo?index="+added+".."+moved, 200, `"complete":false,"batches":0`)
		s.ExpectTree(want)
		s.Expect("POST /v2/undo/queues/q?dryRun=true&index="+span, 200, `"wholeIndex":"`+added+","+moved)
		s.Expect("POST /v2/undo?index="+added+","+moved, 200, `"add":1,"change":1`)
		span = s.Write("/shop/host=bad") + ".." + s.Write("-/queues/q/jobs/done", "/shop/job=1")
		s.Expect("POST /v2/undo?partial=true&index="+span, 200, `"kept":["/shop/job"]`)
		s.Expect("POST /v2/undo?deleteAdded=true&index="+span, 200, `"complete":false`)

		// These requests also write some bookkeeping, which must not pass for the user's change.
		id := func(line string) string {
			var created struct{ ID string }
			if err := json.Unmarshal([]byte(s.Expect(line, 201, "")), &created); err != nil {
				t.Fatal(err)
			}
			return created.ID
		}
		id("POST /v2/queues/purged/jobs")
		id("POST /v2/queues/failed/jobs")
		for queue, rest := range map[string]string{
			"/queues/purged":    "?all=true",
			"/queues/cancelled": "/jobs/" + id("POST /v2/queues/cancelled/jobs"),
			"/queues/failed":    "/claims/" + id("POST /v2/queues/failed/claims?maxTries=1") + "?fail=broken",
		} {
			s.Expect("POST /v2/undo"+queue+"?index="+indexOf(s, "DELETE /v2"+queue+rest, ""), 200, `{"key":"`+queue+"/jobs/0")
		}
	})
}

func TestUndoOfARangeRevertsSettingsBesideLocks(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		s := apitest.StartSite(t, clustertest.Options{}, httpapi.Config{})
		s.Write("/locks/timeout=30", "/elections/db/priority=1", "/barriers/start/count=3", "/topics/old/partitions=6")
		first := s.Write("/locks/timeout=1", "/elections/db/priority=2")
		s.Write("/barriers/start/count=4", "/queues/new/depth=9")
		s.Write("-/topics/old")
		s.Write("/barriers/start/open=yes")
		s.Expect("POST /v2/barriers/round?count=1", 200, "")
		s.Expect("POST /v2/locks/report", 201, "")
		s.Expect("PUT /v2/keys/locks/report/by-hand?ttl=600", 201, "")
		span := first + ".." + indexOf(s, "POST /v2/topics/news/messages", "hello")
		s.Expect("POST /v2/undo?index="+span, 200, `"complete":true`)
		for key, value := range map[string]string{
			"/locks/timeout": "30", "/elections/db/priority": "1", "/barriers/start/count": "3", "/topics/old/partitions": "6",
			"/barriers/start/open": "yes",
		} {
			s.Expect("GET /v2/keys"+key, 200, `"value":"`+value+`"`)
		}
		s.Expect("GET /v2/keys/queues", 404, "")
		s.Expect("GET /v2/keys/barriers/round/passed", 200, "")
		s.Expect("GET /v2/keys/topics/news/_last", 200, "")

		// An expiring key is reported, unless it is a contender or a message. A directory's new TTL is removed.
		s.Expect("PUT /v2/keys/topics/news/paused?ttl=600", 201, "")
		message := "/topics/news/00000000000000000001"
		s.Expect("PUT /v2/keys"+message+"?ttl=600", 201, "")
		first = indexOf(s, "PUT /v2/keys/topics/old?dir=true&prevExist=true&ttl=600", "")
		span = first + ".." + s.Write("-/locks/report/by-hand", "-/topics/news/paused", "-"+message, "/locks/timeout=2")
		s.Expect("POST /v2/undo?dryRun=true&index="+span, 200, `"expiring":["/topics/news/paused"]`)
		s.Expect("POST /v2/undo?index="+span, 200, `{"key":"/topics/old","action":"change"`)
	})
}

func TestUndoOfAHugeDirectoryAdvisesARollback(t *testing.T) {
	t.Parallel()
	simtest.Long(t)
	simtest.Run(t, func(t *testing.T) {
		s := apitest.StartSite(t, clustertest.Options{}, httpapi.Config{})
		var last string
		for _, op := range numberedOps("/files/sub/%d=", 34) {
			last = s.Write(op + strings.Repeat("x", 1_000_000))
		}
		s.Expect("POST /v2/undo?index="+s.Write("-/files"), 413, "witanctl rollback /files "+last+`"`)
		s.Expect("GET /v2/keys/files/sub?count=true&atIndex="+last, 200, `"count":34`)
	})
}
