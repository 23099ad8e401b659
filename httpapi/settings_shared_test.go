package httpapi_test

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/store"
)

// batchOfSets returns a batch that sets n keys in a directory.
func batchOfSets(dir string, n int, value string) store.Command {
	batch := store.Command{Op: store.OpBatch}
	for i := range n {
		batch.Batch = append(batch.Batch, store.Command{Op: store.OpSet, Key: store.ParseKey(fmt.Sprint(dir, "/", i)), Value: value})
	}
	return batch
}

// listingCounter counts the reads from which settings are encoded.
type listingCounter struct {
	*member
	reads atomic.Int64
}

func (c *listingCounter) Get(ctx context.Context, r cluster.Read) (cluster.Answer, error) {
	if !r.Quorum {
		c.reads.Add(1)
	}
	return c.member.Get(ctx, r)
}

func TestSettingsAreShared(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		m := newMember(t)
		counter := &listingCounter{member: m}
		s, address := serveWith(t, counter, time.Hour)
		set(m, "/app/large", strings.Repeat("x", 100<<10))
		target := apitest.SettingsPoll(t, address, "xxx")
		var waiters []func(int, string)
		for range 20 {
			set(m, "/other", "v")
			waiters = append(waiters, apitest.BeginPoll(t, address, target))
		}
		if reads, watchers := counter.reads.Swap(0), m.hub.Watchers(); reads > 2 || watchers != 1 {
			t.Errorf("20 waiters took %d reads and %d watchers", reads, watchers)
		}
		for range 100 {
			set(m, "/app/_busy", "v")
			time.Sleep(time.Millisecond)
		}
		time.Sleep(2 * time.Second)
		if reads := counter.reads.Swap(0); reads > 4 || s.MemoryUsed() != 0 {
			t.Errorf("100 changes took %d reads, and idle waiters hold %d bytes", reads, s.MemoryUsed())
		}
		m.apply(batchOfSets("/app", 3, "v"))
		for _, expect := range waiters {
			expect(200, `{"0":"v","1":"v","2":"v",`)
		}
		synctest.Wait()
		if reads := counter.reads.Load(); reads != 1 || m.hub.Watchers() != 0 || s.MemoryUsed() != 0 {
			t.Errorf("a batch took %d reads, and left %d watchers and %d bytes", reads, m.hub.Watchers(), s.MemoryUsed())
		}

		// A snapshot is in the store before the watchers hear of it.
		expect := apitest.BeginPoll(t, address, apitest.SettingsPoll(t, address, ""))
		m.raftIndex++
		m.st.Apply(m.raftIndex, new(batchOfSets("/app", 1, "installed")))
		target = apitest.SettingsPoll(t, address, "installed")
		m.hub.Skip(m.st.Frontier())
		expect(200, "installed")

		leaving := apitest.OpenConn(t, address)
		fmt.Fprintf(leaving, "GET %s HTTP/1.1\r\nHost: witan\r\n\r\n", target)
		time.Sleep(time.Second)
		leaving.HangUp()
		time.Sleep(10 * time.Millisecond)
		if m.hub.Watchers() != 0 {
			t.Error("a client that has left still has a watcher")
		}

		expect = apitest.BeginPoll(t, address, target)
		apitest.CloseServer(t, s)
		expect(503, "stopping")
	})
}

// This member does not tell waiters of changed users, so only the check before the response can reject them.
func TestSettingsCheckPermissionsLast(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		m := newMember(t)
		address := apitest.Serve(t, m, httpapi.Config{})
		expect := apitest.BeginPoll(t, address, apitest.SettingsPoll(t, address, ""))
		apitest.EnableAuth(t, m)
		set(m, "/app/k", "secret")
		expect(401, "")
	})
}

func TestSettingsLimits(t *testing.T) {
	t.Parallel()
	m := newMember(t)
	_, address := serveWith(t, m, time.Hour)
	for i := range 10 {
		m.apply(batchOfSets(fmt.Sprint("/many/", i), 999, ""))
	}
	apitest.Expect(t, address, "GET /v2/settings/many", "", 200, `"9/998":""`)
	set(m, "/many/more", "")
	apitest.Expect(t, address, "GET /v2/settings/many", "", 413, "more than 10000 keys")
	set(m, "/large/a/k", strings.Repeat("x", 1<<20))
	set(m, "/large/b/k", strings.Repeat("x", 1<<20))
	apitest.Expect(t, address, "GET /v2/settings/large", "", 413, "2 MiB")
	apitest.Expect(t, address, "GET /v2/settings/large", "", 413, `"message":"Directory too large"`)
}

func TestLargeSettingsAreRejectedWhenTheLineStandsStill(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		s, address := serveWith(t, apitest.V3Node(t), time.Hour)
		apitest.Expect(t, address, "PUT /v2/keys/large/k?value="+strings.Repeat("x", 99_000), "", 201, "")
		apitest.Expect(t, address, "PUT /v2/keys/small/k?value=x", "", 201, "")
		defer s.HoldMemory()()
		apitest.Expect(t, address, "GET /v2/settings/large", "", 503, "holds as much")
		apitest.Expect(t, address, "GET /v2/settings/small", "", 200, "")
	})
}
