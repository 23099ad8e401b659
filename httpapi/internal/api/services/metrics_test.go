package services_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/store"
)

// scraper returns a function that scrapes a server with a --metrics-user, and returns "web=1 down=0 up=0".
func (f *fixture) scraper(user string) func() string {
	s := httpapi.NewServer(f.cluster.Nodes[0], f.config)
	s.ObserveQueues(user)
	address := apitest.Run(f.T, s)
	series := regexp.MustCompile(`witan_(?:service_instances|unnamed_services)\{\w+="(.*)"\} (.*)`)
	return func() string {
		_, text := apitest.Request(f.T, address, "GET", "/metrics", "")
		var pairs []string
		for _, match := range series.FindAllStringSubmatch(text, -1) {
			pairs = append(pairs, match[1]+"="+match[2])
		}
		return strings.Join(pairs, " ")
	}
}

func TestMetricsShowDeadServices(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		f := start(t, "")
		f.SetAuth(false, true)
		asRoot, asGuest := f.scraper("root"), f.scraper("")
		expect := func(named, unnamed string) {
			t.Helper()
			if root, guest := asRoot(), asGuest(); root != named+" down=0 up=0" || guest != unnamed {
				t.Fatalf("root sees %q and guests %q, want %q and %q", root, guest, named, unnamed)
			}
		}
		f.must(f.Do(t.Context(), store.Command{Op: store.OpSet, Key: store.ParseKey("/services/web/a:1"), HasTTL: true, TTL: 3}, 0))
		f.must(f.space.LeaseGrant(t.Context(), &pb.LeaseGrantRequest{ID: 1, TTL: 3}))
		f.put("/services/web/b", "b:1", 1)
		f.put("/services/db/a", "db1", 1)
		f.put("/services/cache/a", `{"address":"cache:1"}`, 0)
		f.put("/services/mail/image", "postfix:3", 0)
		expect("cache=1 db=1 web=2", "down=0 up=3")

		f.put("/services/cache/a", "none", 0)
		time.Sleep(6 * time.Second)
		expect("db=0 web=0", "down=2 up=0")
		f.must(f.Do(t.Context(), store.Command{Op: store.OpDelete, Key: store.ParseKey("/services/web"), Recursive: true}, 0))
		expect("db=0", "down=1 up=0")
		f.put("/services/_retired/db", "", 0)
		f.put("/services/zoo/", "", 0)
		expect("zoo=0", "down=1 up=0")

		// A retired service may keep its settings, and counts while it has instances.
		f.must(f.Do(t.Context(), store.Command{Op: store.OpSet, Key: store.ParseKey("/services/old/_config/port")}, 0))
		f.put("/services/_retired/old", "yes", 0)
		f.put("/services/db/a", `{"address":"db1:1"}`, 0)
		expect("db=1 zoo=0", "down=1 up=1")
		f.put("/services/db/a", "none", 0)

		f.put("/services/\xff/", "", 0)
		for i := range 510 {
			f.put(fmt.Sprint("/services/s", i, "/a"), `{"address":"a:1"}`, 0)
		}
		if got := asRoot(); !strings.HasSuffix(got, " zoo=0 down=1 up=11") {
			t.Errorf("beyond the limit: %s", got)
		}
	})
}

func TestMetricsOfAnOpenV2NameNoServiceOfV3(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		f := start(t, "v2")
		f.put("/services/db/a", `{"address":"db1:1"}`, 0)
		f.must(f.Do(t.Context(), store.Command{Op: store.OpSet, Key: store.ParseKey("/services/web/a:1")}, 0))
		if got := f.scraper("")(); got != "down=0 up=1" {
			t.Error(got)
		}
	})
}

func TestMetricsCountDownInstances(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		f := start(t, "")
		f.SetAuth(false, true)
		for id, ttl := range map[string]int64{"a:1": 1, "b:1": 1, "c:1": 600} {
			f.must(f.Do(t.Context(), store.Command{Op: store.OpSet, Key: store.ParseKey("/services/web/" + id), HasTTL: true, TTL: ttl}, 0))
		}
		time.Sleep(6 * time.Second)
		for user, line := range map[string]string{"root": `witan_service_down_instances{service="web"} 2`, "": "witan_unnamed_down_instances 2"} {
			s := httpapi.NewServer(f.cluster.Nodes[0], f.config)
			s.ObserveQueues(user)
			apitest.ExpectMetric(t, apitest.Run(t, s), line)
		}
	})
}
