package httpapi_test

import (
	"strings"
	"testing"
	"time"

	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/internal/util/timefmt"
)

func TestAtTime(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Groups: 4, EventHistory: 8})
		apitest.AwaitV3(t, c.Nodes[0])
		a := apitest.ServeMember(t, c, 0, httpapi.Config{Now: time.Now})
		pause := func() string {
			time.Sleep(time.Second)
			defer time.Sleep(time.Second)
			return "atTime=" + timefmt.Format(time.Now(), time.FixedZone("", 3600)) // with an unescaped +
		}
		empty := pause()
		for _, key := range []string{"d/a", "d/b", "e/a"} {
			apitest.Expect(t, a, "PUT /v2/keys/"+key+"?value=old", "", 201, "")
			apitest.Expect(t, a, "PUT /v3/keys/"+key, "old", 201, "")
		}
		apitest.Expect(t, a, "PUT /v2/keys/d/ttl?value=old&ttl=2", "", 201, "")
		apitest.Expect(t, a, "PUT /v3/keys/d/ttl?ttl=2", "old", 201, "")
		full, expired := pause(), pause()
		apitest.Expect(t, a, "DELETE /v2/keys/d?recursive=true", "", 200, "")
		apitest.Expect(t, a, "DELETE /v3/keys/d/?prefix=true", "", 200, "")
		pause()

		for _, get := range []string{"GET /v2/keys/", "GET /v3/keys/"} {
			for query, status := range map[string]int{
				"d/a?" + empty: 404, "d/a?" + full: 200, "d/a?" + expired: 200, "d/a?atTime=1s+ago": 404,
				"d/ttl?" + full: 200, "d/ttl?" + expired: 404, "e/a?atTime=0s": 200,
			} {
				if h, _ := apitest.Expect(t, a, get+query, "", status, ""); h.Get(timefmt.Header) == "" {
					t.Errorf("%s%s names no moment", get, query)
				}
			}
			apitest.Expect(t, a, get+"d/a?atTime=2999-01-01T00:00Z", "", 400, "in the future: times from")
			apitest.Expect(t, a, get+"d/a?atTime=7", "", 400, "is not a time")
			apitest.Expect(t, a, get+"d/a?atTime=", "", 400, "atTime")
			apitest.Expect(t, a, get+"d/a?atTime=1s&wait=true", "", 400, "atTime")
		}
		apitest.Expect(t, a, "GET /v2/keys/?recursive=true&count=true&"+full, "", 200, `"count":6`)
		for _, list := range []string{"/v2/keys/d?", "/v2/search?q=old&", "/v3/keys/d/?prefix=true&"} {
			h, _ := apitest.Expect(t, a, "GET "+list+"limit=1&"+full, "", 200, "d/a")
			if link := h.Get("Link"); link == "" || strings.Contains(link, "atTime") {
				t.Errorf("%s goes on at %q", list, link)
			}
		}
		deleted, _ := apitest.Expect(t, a, "GET /v3/keys/d/a?revision=7", "", 404, "")
		apitest.Expect(t, a, "GET /v3/keys/?prefix=true&atTime="+deleted.Get("X-Witan-Revision-Time"), "", 200, `"revision":7`)

		apitest.Expect(t, a, "GET /v2/keys/d?atTime=1d", "", 400, "before the history")
		apitest.Expect(t, a, "POST /v3/kv/compaction", `{"revision":"7"}`, 200, "")
		apitest.Expect(t, a, "GET /v3/keys/d/a?"+full, "", 410, "begins at revision 7")
		apitest.Expect(t, a, "GET /v3/keys/e/a?atTime=1s", "", 200, "old")
		for range 8 {
			apitest.Expect(t, a, "POST /v2/keys/d?value=x", "", 201, "")
		}
		apitest.Expect(t, a, "GET /v2/keys/d/a?"+full, "", 200, "old") // a lasting version
		apitest.Expect(t, a, "GET /v2/keys/d/ttl?partial=true&"+full, "", 400, `"errorCode":401`)
		for _, list := range []string{"/v2/keys/?recursive=true&", "/v2/search?q=old&"} {
			apitest.Expect(t, a, "GET "+list+full, "", 400, `"errorCode":401`)
			if h, _ := apitest.Expect(t, a, "GET "+list+"partial=true&"+full, "", 200, "d/b"); h.Get("X-Witan-Unknown") != "/d/ttl" {
				t.Errorf("%s has the headers %v", list, h)
			}
		}

		apitest.EnableAuth(t, c.Nodes[0])
		apitest.Expect(t, a, "GET /v3/keys/d?atTime=1d", "", 401, "")
	})
}

func TestAtTimeOnAMemberThatLags(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 3})
		apitest.AwaitV3(t, c.Nodes[0])
		a := apitest.ServeMember(t, c, 0, httpapi.Config{Now: time.Now})
		simtest.Partition([]*simtest.Host{c.Host(0)}, []*simtest.Host{c.Host(1), c.Host(2)})
		apitest.Expect(t, a, "GET /v2/keys/k?atTime=0s", "", 500, "")
		apitest.Expect(t, a, "GET /v3/keys/k?atTime=0s", "", 503, "")
	})
}
