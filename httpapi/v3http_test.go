package httpapi_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/openapi/client/v3keys"
)

// TestV3Scripts is TestScripts for testdata/v3. Times and the ids of the cluster and the member are masked, and so
// is Content-Length where they count for it.
func TestV3Scripts(t *testing.T) {
	t.Parallel()
	ids := regexp.MustCompile(`"(cluster_id|member_id|raft_term)":"\d+"`)
	length := regexp.MustCompile(`Content-Length: \d+\n`)
	made := regexp.MustCompile(`(Revision-Time:) \S+`)
	mask := func(answer string) string {
		answer = made.ReplaceAllString(answer, "$1 T")
		if ids.MatchString(answer) {
			answer = length.ReplaceAllString(answer, "")
		}
		return ids.ReplaceAllString(answer, `"$1":"N"`)
	}
	for name, config := range map[string]httpapi.Config{"rest": {}, "json": {CORS: []string{"https://page.example"}}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			simtest.Run(t, func(t *testing.T) {
				runScript(t, "testdata/v3/"+name+".txt", &session{tb: t, address: apitest.Serve(t, apitest.V3Node(t), config), mask: mask})
			})
		})
	}
}

// TestV3OverHTTP runs its parts each on a member of its own: some count all leases or revisions.
func TestV3OverHTTP(t *testing.T) {
	t.Parallel()
	apitest.RunParts(t, apitest.V3Node, apitest.Parts{
		"every path reaches its method":      testEveryJSONPath,
		"a stream is full duplex":            testDuplexStream,
		"streams are watches":                testStreamsAreWatches,
		"streams end when the server closes": testStreamsEndAtClose,
		"a waiter that leaves":               testLockWaiterLeaves,
		"a WebSocket":                        testWebSocket,
		"large requests":                     testLargeJSON,
		"a client that does not read":        testStalledStream,
		"large pages":                        testLargePages,
	})
}

// An empty request gets a response that the document describes, or is rejected by the method itself.
func testEveryJSONPath(t *testing.T, node *cluster.Node) {
	address := apitest.Serve(t, node, httpapi.Config{})
	for _, rt := range route.Table {
		if !rt.V3 || rt.Call == "" || rt.Waits == route.Always || strings.HasSuffix(rt.Call, "/Defragment") {
			continue
		}
		resp, body := apitest.Request(t, address, "POST", rt.Pattern, "")
		if unimplemented := resp.StatusCode == http.StatusNotImplemented; unimplemented && !isUnimplemented(rt) || strings.Contains(body, `"Not Found"`) {
			t.Errorf("%s: %s %s", rt.Pattern, resp.Status, body)
		}
	}
}

func testLargeJSON(t *testing.T, node *cluster.Node) {
	if testing.Short() {
		t.Skip("sends many megabytes")
	}
	server, address := serveWith(t, node, time.Hour)
	put := func(size int) string {
		return `{"key":"` + apitest.B64("large") + `","value":"` + apitest.B64(strings.Repeat("\xfe", size)) + `"}`
	}
	const fits = 3<<19 - 16
	apitest.Expect(t, address, "POST /v3/kv/put", put(fits), 200, "revision")
	apitest.Expect(t, address, "POST /v3/kv/range", put(0), 200, apitest.B64(strings.Repeat("\xfe", fits)))
	apitest.Expect(t, address, "GET /v3/keys/large", "", 200, strings.Repeat("\xfe", fits))
	apitest.Expect(t, address, "POST /v3/kv/put", put(3<<19), 400, "etcdserver: request is too large")
	apitest.Expect(t, address, "POST /v3/kv/put", put(2<<20), 429, "grpc: received message larger than max (2097164 vs. 2097152)")
	apitest.Expect(t, address, "PUT /v3/keys/large", strings.Repeat("v", 3<<19), 413, "--max-request-bytes")
	apitest.Expect(t, address, "PUT /v3/keys/large", strings.Repeat("v", 10<<20+1), 413, "--max-body-bytes")

	s := openJSONStream(t, address, "/v3/lease/keepalive", `{"ID":1}`, true)
	s.expect(`"ID":"1"`)
	s.send(`{"endless":"` + strings.Repeat("v", 4<<20))
	s.expect(`"grpc_code":8`)
	poll.Until(t, "all memory is returned", func() bool { return server.MemoryUsed() == 0 })

	defer server.HoldMemory()()
	apitest.Expect(t, address, "POST /v3/kv/range", put(0), 503, "holds as much")
	apitest.Expect(t, address, "GET /v3/keys/large", "", 503, "holds as much")
}

// While v2's auth is enabled in a cluster that is not unified, v3's keys are rejected, even to root.
func TestV3OverHTTPIsLockedByAuth(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		address := apitest.Serve(t, apitest.V3Node(t), httpapi.Config{})
		apitest.Expect(t, address, "DELETE /v2/auth/unified", "", 200, "")
		apitest.Expect(t, address, "PUT /v2/auth/users/root", `{"user":"root","password":"pw"}`, 201, "", "Content-Type: application/json")
		apitest.Expect(t, address, "PUT /v2/auth/enable", "", 200, "")
		for _, line := range []string{
			"GET /v3/keys/a", "GET /v3/keys/health", "GET /v3/keys?prefix=true", "GET /v3/keys/health?prefix=true", "GET /v3/keys/a?prefix=true&revision=1",
			"GET /v3/keys/a?wait=true", "PUT /v3/keys/a", "PUT /v3/keys/a?ttl=5", "DELETE /v3/keys/a",
			"POST /v3/kv/put", "POST /v3beta/kv/range", "POST /v3/watch", "POST /v3/lock/lock",
		} {
			apitest.Expect(t, address, line, "", 403, "auth is enabled", apitest.Basic("root:pw"))
		}
		apitest.Expect(t, address, "POST /v3/cluster/member/remove", "", 403, "needs a user of v2 with the role root")
	})
}

// A page ends at its limit in bytes, and a long text is not damaged where it is sent in parts.
func testLargePages(t *testing.T, node *cluster.Node) {
	if testing.Short() {
		t.Skip("sends many megabytes")
	}
	server := httpapi.NewServer(node, httpapi.Config{})
	address := apitest.Run(t, server)
	value := strings.Repeat("€\x01a", 210_000)
	for i := range 9 {
		apitest.Expect(t, address, fmt.Sprint("PUT /v3/keys/pages/", i), value, 201, "")
	}
	var sizes []int
	for query := new("?prefix=true"); query != nil; {
		_, body := apitest.Expect(t, address, "GET /v3/keys/pages/"+*query, "", 200, "")
		var page v3keys.FlatResult
		if err := json.Unmarshal([]byte(body), &page); err != nil {
			t.Fatal(err)
		}
		for _, kv := range *page.Kvs {
			if *kv.Value != value {
				t.Errorf("%s has another value", *kv.Key)
			}
		}
		sizes, query = append(sizes, len(*page.Kvs)), page.Next
	}
	if fmt.Sprint(sizes) != "[4 4 1]" {
		t.Errorf("the pages have %v keys", sizes)
	}
	poll.Until(t, "all memory is returned", func() bool { return server.MemoryUsed() == 0 })
}
