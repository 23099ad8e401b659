package httpapi_test

import (
	"encoding/json"
	"errors"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/formats"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/watch"
)

func TestChangesAndForget(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Groups: 2})
		poll.Until(t, "the version has risen", func() bool { return c.Nodes[0].Status().Upgrade.Cluster == formats.Cluster })
		a := apitest.ServeMember(t, c, 0, httpapi.Config{Now: time.Now})
		h, _ := apitest.Expect(t, a, "PUT /v2/keys/shop/password?value=hunter2", "", 201, "")
		leaked := h.Get("X-Etcd-Index")
		for _, write := range strings.Fields("shop/host?value=db1 a?value=1 b?value=1 c?value=1 shop/host?value=db2 shop/password?value=new") {
			apitest.Request(t, a, "PUT", "/v2/keys/"+write, "")
		}
		var all string
		for target := "/v2/changes/?limit=2"; target != ""; {
			h, page := apitest.Expect(t, a, "GET "+target, "", 200, `"since":0`)
			target, _, _ = strings.Cut(strings.TrimPrefix(h.Get("Link"), "<"), ">")
			all += page
		}
		if strings.Count(all, "firstIndex") != 7 || strings.Contains(all, "value") {
			t.Errorf("the pages of the root are %s", all)
		}
		apitest.Expect(t, a, "GET /v2/changes/shop?values=true&index="+leaked, "", 200, "hunter2")
		for query, cause := range map[string]string{"valeus=true": "is unknown", "limit=1&limit=2": "more than once", "limit=0": "from 1 to", "all": "true or false"} {
			apitest.Expect(t, a, "GET /v2/changes/shop?"+query, "", 400, cause)
		}

		behind, _, err := c.Nodes[0].Watch(t.Context(), watch.Request{Key: store.ParseKey("/shop/password"), From: 5, Stream: true})
		if err != nil {
			t.Fatal(err)
		}
		defer behind.Close()
		apitest.Expect(t, a, "POST /v2/forget/shop", "", 403, `"errorCode":102`)
		apitest.Expect(t, a, "POST /v2/forget/shop/typo", "", 404, `"errorCode":100`)
		apitest.Expect(t, a, "GET /v2/events?since="+leaked, "", 200, "hunter2")
		apitest.Expect(t, a, "PUT /v2/keys/shop/brief?value=x&ttl=1", "", 201, "")
		time.Sleep(2 * time.Second)
		for _, key := range []string{"password", "password", "brief"} {
			apitest.Expect(t, a, "POST /v2/forget/shop/"+key, "", 200, `"known":true`)
		}
		if e, err := behind.Next(t.Context()); !errors.Is(err, watch.ErrEnded) {
			t.Errorf("a watcher that is behind got %v, %v", e, err)
		}
		c.Stop(0)
		c.Restart(0)
		for _, member := range []int{0, c.Join(0)} {
			a = apitest.ServeMember(t, c, member, httpapi.Config{Now: time.Now})
			apitest.Expect(t, a, "GET /v2/keys/?quorum=true&recursive=true", "", 200, "new")
			for read, status := range map[string]int{
				"changes/?values=true": 200, "history/shop/password": 200, "keys/shop?partial=true&atIndex=" + leaked: 200,
				"search?q=hunt&partial=true&atIndex=" + leaked: 200, "keys/shop/password?atIndex=" + leaked: 400,
				"keys/shop/password?wait=true&waitIndex=" + leaked: 400, "events?since=" + leaked: 400,
			} {
				if _, body := apitest.Expect(t, a, "GET /v2/"+read, "", status, ""); strings.Contains(body, "hunter2") {
					t.Errorf("member %d serves the password at %s", member, read)
				}
			}
			apitest.Expect(t, a, "GET /v2/history/shop/host", "", 200, "db1")
		}
		apitest.Expect(t, a, "POST /v2/forget/?recursive=true", "", 200, "index")
		apitest.Expect(t, a, "GET /v2/changes/shop/host?values=true", "", 200, `"old":{"unknown":true},"new":{"value":"db2"}`)
		clustertest.SameHashes(t, c)
	})
}

func TestForgetOfATypoSparesAnOverflowedHistory(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Prepare(t, clustertest.Options{EventHistory: 10})
		c.Config(0).KeepVersions = 0 // as on any old cluster, the member cannot rule out that a key once existed
		c.Restart(0)
		poll.Until(t, "the version has risen", func() bool { return c.Nodes[0].Status().Upgrade.Cluster == formats.Cluster })
		a := apitest.ServeMember(t, c, 0, httpapi.Config{Now: time.Now})
		for range 30 {
			apitest.Request(t, a, "PUT", "/v2/keys/status?value=up&ttl=600", "")
		}
		h, _ := apitest.Expect(t, a, "PUT /v2/keys/lock?value=held&ttl=600", "", 201, "")
		resume := "GET /v2/keys/lock?wait=true&waitIndex=" + h.Get("X-Etcd-Index")
		for _, address := range []string{a, apitest.ServeGateway(t, a)} {
			apitest.Expect(t, address, "POST /v2/forget/typo", "", 404, "force=true")
		}
		apitest.Expect(t, a, resume, "", 200, "held")
		apitest.Expect(t, a, "POST /v2/forget/typo?force=true", "", 200, `"known":false`)
		apitest.Expect(t, a, resume, "", 400, `"errorCode":401`)

		// The history is the only trace of this key, so a repeat no longer knows it.
		apitest.Expect(t, a, "DELETE /v2/keys/lock", "", 200, "")
		apitest.Expect(t, a, "POST /v2/forget/lock", "", 200, `"known":true`)
		apitest.Expect(t, a, "POST /v2/forget/lock", "", 404, "force=true")
	})
}

func TestForgetWaitsForItsClusterVersion(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Prepare(t, clustertest.Options{})
		c.Config(0).MaxClusterVersion = formats.ClusterRetention
		c.Restart(0)
		apitest.Expect(t, apitest.ServeMember(t, c, 0, httpapi.Config{}), "POST /v2/forget/?recursive=true", "", 400, "needs cluster version 5")
	})
}

// Forget drops the history, through which the caches of these routes follow their keys.
func TestWaitersCarryOnAfterForget(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{})
		poll.Until(t, "the version has risen", func() bool { return c.Nodes[0].Status().Upgrade.Cluster == formats.Cluster })
		a := apitest.ServeMember(t, c, 0, httpapi.Config{Now: time.Now})
		do := func(line, body string) (result struct{ ID, View string }) {
			method, target, _ := strings.Cut(line, " ")
			resp, text := apitest.Request(t, a, method, "/v2/"+target, body)
			if err := json.Unmarshal([]byte(text), &result); err != nil || resp.StatusCode > http.StatusCreated {
				t.Errorf("%s: %s: %s", line, resp.Status, text)
			}
			return result
		}
		write := func(value string) {
			do("PUT keys/app/k?value="+value, "")
			do("POST topics/t/messages", value)
			do("POST queues/depth/jobs", value)
			do("PUT services/web/"+value, value+":80")
		}
		write("first")
		do("GET queues/depth", "")
		do("GET services/web", "")
		write("second")
		lock, view := do("POST locks/l?ttl=1h", "").ID, do("GET settings/app", "").View
		var waiters sync.WaitGroup
		for line, want := range map[string]string{
			"GET keys/app/k?": "third", "GET settings/app?view=" + view: "third", "GET topics/t/messages?after=now": "third",
			"POST queues/q/claims?ttl=1h": "third", "POST locks/l?ttl=1h": "token",
		} {
			waiters.Go(func() {
				method, target, _ := strings.Cut(line, " ")
				if _, got := apitest.Request(t, a, method, "/v2/"+target+"&wait=true", ""); !strings.Contains(got, want) {
					t.Errorf("%s: %s", line, got)
				}
			})
		}
		time.Sleep(time.Second)
		do("POST forget/?recursive=true", "")
		write("third")
		do("POST queues/q/jobs", "third")
		do("DELETE locks/l/"+lock, "")
		waiters.Wait()
		apitest.Expect(t, a, "GET /v2/queues/depth", "", 200, `":3,`)
		apitest.Expect(t, a, "GET /v2/services/web", "", 200, "third")
	})
}

func TestChangesCatchUp(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 3})
		writer := apitest.ServeMember(t, c, 0, httpapi.Config{Now: time.Now})
		lagging := apitest.ServeMember(t, c, 2, httpapi.Config{Now: time.Now})
		simtest.Partition([]*simtest.Host{c.Host(2)}, []*simtest.Host{c.Host(0), c.Host(1)})
		time.Sleep(10 * time.Second)
		apitest.Expect(t, writer, "PUT /v2/keys/app/mistake", "", 201, "")
		apitest.Expect(t, lagging, "GET /v2/changes", "", 200, `"changes":[],"since":0,"stale":true`)
		simtest.Of(t).Heal()
		var page string
		poll.Until(t, "the list is not stale", func() bool {
			_, page = apitest.Expect(t, lagging, "GET /v2/changes/app?limit=1", "", 200, "")
			return !strings.Contains(page, "stale")
		})
		if !strings.Contains(page, "/app/mistake") {
			t.Errorf("the list lacks an acknowledged change: %s", page)
		}
	})
}

func TestV3ChangesSkipTheRevisionsOfOtherKeys(t *testing.T) {
	t.Parallel()
	simtest.Long(t)
	simtest.Run(t, func(t *testing.T) {
		s := apitest.StartSite(t, clustertest.Options{}, httpapi.Config{})
		s.Expect("PUT /v3/keys?key=/app/k", 201, "")
		space := apitest.AwaitV3(t, s.Node)
		var writers sync.WaitGroup
		for range 101 {
			writers.Go(func() {
				for range 100 {
					if _, err := space.Put(t.Context(), &pb.PutRequest{Key: []byte("beat")}); err != nil {
						t.Error(err)
					}
				}
			})
		}
		writers.Wait()
		s.Expect("GET /v3/changes?key=/app", 200, "/app/k")
	})
}
