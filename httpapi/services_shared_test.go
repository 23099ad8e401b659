package httpapi_test

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/service"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/store"
)

// sharedReads counts the reads of one directory that are made for a group of requests, and can make them slow.
type sharedReads struct {
	*cluster.Node
	dir   string
	reads atomic.Int64
	delay atomic.Int64 // a time.Duration, after the read has taken its view
}

func (n *sharedReads) Get(ctx context.Context, r cluster.Read) (cluster.Answer, error) {
	a, err := n.Node.Get(ctx, r)
	if isShared := ctx.Done() == nil; isShared && r.Key.String() == n.dir {
		n.reads.Add(1)
		time.Sleep(time.Duration(n.delay.Load()))
	}
	return a, err
}

func TestFollowersShareOneRead(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		node := &sharedReads{Node: clustertest.Start(t, clustertest.Options{Members: 1, Groups: 4}).Nodes[0], dir: "/services/web"}
		s, address := serveWith(t, node, time.Hour)
		space := apitest.AwaitV3(t, node.Node)
		register := func(key, value string) {
			t.Helper()
			if _, err := node.Do(t.Context(), store.Command{Op: store.OpSet, Key: store.ParseKey("/services" + key), Value: value}, 0); err != nil {
				t.Fatal(err)
			}
		}
		register("/db/a", "h:1")
		register("/web/a", `{"address":"h:1","tags":["x"]}`)

		// Each form costs one read after a change in either API, and has its own response.
		for id, change := range map[string]func(){
			"v2": func() { register("/web/v2", "h:2") },
			"v3": func() { apitest.PutService(t, space, "/web/v3", `{"address":"h:3"}`, 0) },
		} {
			l, _ := apitest.ListBothAPIs(t, address, "")
			view, next := service.SplitView(l.View)
			wait := fmt.Sprintf("wait=true&waitIndex=%d&view=%s", next, view)
			forms := map[string]string{
				"/web?":                   `{"id":"` + id,
				"/web?format=prometheus&": `"__meta_witan_id":"` + id,
				"?partial=true&":          `"services":[{"name":"web"`,
			}
			var checks []func()
			for range 10 {
				for form, want := range forms {
					expect := apitest.BeginPoll(t, address, "/v2/services"+form+wait)
					checks = append(checks, func() { expect(200, want) })
				}
			}
			node.reads.Store(0)
			change()
			for _, check := range checks {
				check()
			}
			if reads := node.reads.Load(); reads != int64(len(forms)) {
				t.Errorf("a change in %s took %d reads, want %d", id, reads, len(forms))
			}

			// A list that was read a moment ago does not do for a long poll after a further change.
			node.delay.Store(int64(time.Millisecond))
			if id == "v2" {
				register("/web/v2-later", "h:2")
			} else {
				apitest.PutService(t, space, "/web/v3-later", `{"address":"h:3"}`, 0)
			}
			apitest.Expect(t, address, "GET /v2/services/web?"+wait, "", 200, id+"-later")
			time.Sleep(time.Second)
		}

		// Nor does one that was begun before a lookup, because a renewal in v3 changes no revision.
		node.delay.Store(int64(time.Second))
		node.reads.Store(0)
		var lookups sync.WaitGroup
		for range 20 {
			lookups.Go(func() { apitest.Expect(t, address, "GET /v2/services/web", "", 200, "later") })
			time.Sleep(10 * time.Millisecond)
		}
		lookups.Wait()
		if reads := node.reads.Swap(0); reads != 2 {
			t.Errorf("20 lookups, of which 19 came during the first read, took %d reads", reads)
		}

		// Lookups that share nothing have one place in the line, and those whose clients have left read nothing.
		var leaving []*apitest.RawConn
		for i := range 50 {
			c := apitest.OpenConn(t, address)
			fmt.Fprintf(c, "GET /v2/services/web?tag=t%d HTTP/1.1\r\nHost: witan\r\n\r\n", i)
			leaving = append(leaving, c)
		}
		time.Sleep(10 * time.Millisecond)
		apitest.Expect(t, address, "GET /v2/services/db", "", 200, `"id":"a"`)
		if reads := node.reads.Load(); reads > 2 {
			t.Errorf("another service has waited for %d reads", reads)
		}
		for _, c := range leaving {
			c.HangUp()
		}
		time.Sleep(time.Minute)
		if reads := node.reads.Load(); reads > 5 || s.MemoryUsed() != 0 {
			t.Errorf("50 clients that have left took %d reads, and hold %d bytes", reads, s.MemoryUsed())
		}
	})
}

func TestSharedReadsWaitForMemory(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		m := newMember(t)
		s, address := serveWith(t, m, time.Hour)
		m.apply(batchOfSets("/services/web", 500, strings.Repeat("h", 200)+":1"))
		set(m, "/services/db/a", "h:1")
		release := s.HoldMemory()
		list, settings := apitest.BeginPoll(t, address, "/v2/services/web"), apitest.BeginPoll(t, address, "/v2/settings/services/web")
		apitest.Expect(t, address, "GET /v2/services/db", "", 200, `"id":"a"`) // they hold no slot, and a small list needs no budget
		time.Sleep(time.Second)
		set(m, "/services/web/new", "h:2")
		release()
		list(200, `{"id":"new"`)
		settings(200, `"new":"h:2"`)
		synctest.Wait()
		if used := s.MemoryUsed(); used != 0 {
			t.Errorf("%d bytes are still held", used)
		}

		defer s.HoldMemory()()
		apitest.Expect(t, address, "GET /v2/services/web", "", 503, "holds as much")
	})
}
