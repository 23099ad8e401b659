package v3rest_test

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/audit"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/openapi/client/v3keys"
)

// TestV3OverHTTP runs its parts each on a member of its own: some count all leases or revisions.
func TestV3OverHTTP(t *testing.T) {
	t.Parallel()
	apitest.RunParts(t, apitest.V3Node, apitest.Parts{
		"bad parameters":       testBadRESTParameters,
		"leases of keys":       testRESTLeases,
		"audit":                testRESTAudit,
		"levels and searches":  testRESTLevelsAndSearches,
		"a search is bounded":  testRESTSearchIsBounded,
		"changes of a window":  testChangesOfAWindow,
		"server-sent events":   testRESTEventStream,
		"the generated client": testGeneratedV3Client,
	})
}

func testBadRESTParameters(t *testing.T, node *cluster.Node) {
	address := apitest.Serve(t, node, httpapi.Config{})
	for _, tt := range []struct{ line, header, want string }{
		{"GET /v3/keys/", "", "the key is empty"},
		{"PUT /v3/keys", "", "the key is empty"},
		{"DELETE /v3/keys/?prefix=true", "", "add all=true"},
		{"DELETE /v3/keys/a?prefix=true&all=true", "", "only for the empty prefix"},
		{"DELETE /v3/keys/a?prefix=true&limit=1", "", `\"limit\" is only for a GET`},
		{"DELETE /v3/keys/a?prefix=/a", "", "use true or false"},
		{"DELETE /v3/keys/a?prefix=true", `If-Match: "1"`, "for one key"},
		{"DELETE /v3/keys/a", "If-None-Match: *", "only on a PUT"},
		{"PUT /v3/keys/a?prevExist=false", "", `unknown parameter \"prevExist\"`},
		{"PUT /v3/keys/a?prefix=true", "", "only for a GET or DELETE"},
		{"PUT /v3/keys/a?ttl=0", "", "positive duration"},
		{"PUT /v3/keys/a?ttl=", "", "positive duration"},
		{"PUT /v3/keys/a?ttl=9000000001", "", "too large lease TTL"},
		{"PUT /v3/keys/a?ttl=5&ttl=6", "", "given twice"},
		{"PUT /v3/keys/a?ttl=5&lease=6", "", "cannot be used with"},
		{"PUT /v3/keys/a", `If-Match: "1", "2"`, "one ETag"},
		{"PUT /v3/keys/a", `If-None-Match: "1"`, "can only be *"},
		{"PUT /v3/keys/a", "If-Unmodified-Since: Sat, 01 Jan 2000 00:00:00 GMT", "cannot be checked"},
		{"GET /v3/keys/a?ttl=5", "", "only for a PUT"},
		{"GET /v3/keys/a?limit=5", "", "with prefix=true"},
		{"GET /v3/keys/a?count=true", "", "with prefix=true"},
		{"GET /v3/keys/a?prefix=true&limit=10001", "", "from 1 to 10000"},
		{"GET /v3/keys/a?prefix=true&after=b", "", "begins with the prefix"},
		{"GET /v3/keys/a?prefix=true&count=true&wait=true", "", "without wait"},
		{"GET /v3/keys/a?delimiter=/", "", "with prefix=true"},
		{"GET /v3/keys/a?prefix=true&delimiter=", "", "is empty"},
		{"GET /v3/keys/a?prefix=true&delimiter=/&count=true", "", "without wait or count"},
		{"GET /v3/keys/a?prefix=true&delimiter=/&q=a", "", "cannot be used with"},
		{"DELETE /v3/keys/a?prefix=true&q=a", "", "only for a GET"},
		{"DELETE /v3/keys/a?prefix=true&delimiter=/", "", "only for a GET"},
		{"GET /v3/keys/a?prefix=true&q=", "", "the text to search for"},
		{"GET /v3/keys/a?prefix=true&in=key", "", "the text to search for"},
		{"GET /v3/keys/a?prefix=true&q=a&in=keys", "", "use key or value or both"},
		{"GET /v3/keys/a?prefix=true&q=a&in=value&match=glob", "", "is for keys"},
		{"GET /v3/keys/a?revision=0", "", "from 1 to"},
		{"GET /v3/keys/a?timeout=1s", "", "with wait=true"},
		{"GET /v3/keys/a?wait=true&heartbeat=1s", "", "text/event-stream"},
		{"GET /v3/keys/a?%zz", "", "cannot be read"},
	} {
		if tt.header == "" {
			tt.header = "Accept: */*"
		}
		apitest.Expect(t, address, tt.line, "", 400, tt.want, tt.header)
	}
	apitest.Expect(t, address, "DELETE /v3/keys/a", "prefix=true", 400, "has no body")
	for _, query := range []string{"", "prefix=true", "prefix=true&count=true", "prefix=true&delimiter=/", "wait=true&revision=1"} {
		apitest.Request(t, address, "PUT", "/v3/keys/a", "")
		apitest.Expect(t, address, "GET /v3/keys/a?in=both&match=substring&case=exact&"+query, "", 200, "") // the defaults
	}
}

// A write leaves no lease of its own behind, and never ends one that a client has made or uses.
func testRESTLeases(t *testing.T, node *cluster.Node) {
	address := apitest.Serve(t, node, httpapi.Config{})
	leases := func() int {
		_, body := apitest.Expect(t, address, "POST /v3/lease/leases", "", 200, "")
		return strings.Count(body, `"ID"`)
	}
	step := func(line string, status, want int, headers ...string) http.Header {
		t.Helper()
		h, _ := apitest.Expect(t, address, line, "", status, "", headers...)
		if got := leases(); got != want {
			t.Fatalf("after %s: %d leases, want %d", line, got, want)
		}
		return h
	}
	if h := step("PUT /v3/keys/ttl?ttl=1h0.5s", 201, 1); h.Get("X-Witan-TTL") != "3601" {
		t.Errorf("got %v", h)
	}
	lease := step("PUT /v3/keys/ttl?ttl=9000", 200, 1).Get("X-Witan-Lease")
	step("PUT /v3/keys/ttl?ttl=9000", 412, 1, "If-None-Match: *")
	h := step("GET /v3/keys/ttl", 200, 1)
	if left, _ := strconv.Atoi(h.Get("X-Witan-TTL")); left < 8000 || left > 9000 || h.Get("X-Witan-Lease") != lease {
		t.Errorf("got %v", h)
	}
	step("PUT /v3/keys/ttl/shared?lease="+lease, 201, 1)
	step("PUT /v3/keys/ttl?ttl=9000", 200, 2)
	step("PUT /v3/keys/ttl", 200, 1)
	step("GET /v3/keys/ttl/shared", 200, 1)
	step("PUT /v3/keys/ttl?ttl=9000", 200, 2)
	step("DELETE /v3/keys/ttl", 200, 1)

	step("PUT /v3/keys/ttl?lease="+apitest.Grant(t, address), 201, 2)
	step("DELETE /v3/keys/ttl", 200, 2)
}

// The entry of a request shows its key and what was done to that, and not the work on its lease.
func testRESTAudit(t *testing.T, node *cluster.Node) {
	file := filepath.Join(t.TempDir(), "audit.log")
	trail, err := audit.Open(file, zerolog.Nop())
	if err != nil {
		t.Fatal(err)
	}
	address := apitest.Serve(t, node, httpapi.Config{Audit: trail})
	for _, line := range []string{"PUT ?ttl=9000", "PUT ?ttl=9000", "GET ", "DELETE ", "PUT ?bad=1"} {
		method, query, _ := strings.Cut(line, " ")
		apitest.Request(t, address, method, "/v3/keys/audited"+query, "")
	}
	trail.Close()
	text, err := os.ReadFile(file)
	var got []string
	for line := range bytes.Lines(text) {
		var e struct{ Key, Call, Outcome string }
		err = errors.Join(err, json.Unmarshal(line, &e))
		got = append(got, e.Key+" "+strings.TrimPrefix(e.Call, "/etcdserverpb.KV/")+" "+e.Outcome)
	}
	want := []string{"audited Put ok", "audited Put ok", "audited Range ok", "audited DeleteRange ok", "audited  refused"}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
}

// nextEvent returns the lines of the next server-sent event.
func nextEvent(t *testing.T, r *bufio.Reader) (event string) {
	t.Helper()
	for !strings.HasSuffix(event, "\n\n") {
		line, err := r.ReadString('\n')
		if err != nil {
			t.Fatalf("after %q: %v", event, err)
		}
		event += line
	}
	return strings.TrimSpace(event)
}

func testRESTEventStream(t *testing.T, node *cluster.Node) {
	address := apitest.Serve(t, node, httpapi.Config{})
	h, _ := apitest.Expect(t, address, "PUT /v3/keys/sse/a", "1", 201, "")
	first, _ := strconv.Atoi(h.Get("X-Witan-Revision"))
	const target = "/v3/keys/sse/?prefix=true&wait=true"
	live := apitest.OpenStream(t, address, target+"&heartbeat=1h", apitest.AcceptEvents)
	apitest.Expect(t, address, "PUT /v3/keys/sse/b", "x\ny", 201, "")
	apitest.Expect(t, address, "DELETE /v3/keys/sse/?prefix=true", "", 200, `"deleted":2`)
	resumed := apitest.OpenStream(t, address, target+"&heartbeat=1h&revision=1", apitest.AcceptEvents, fmt.Sprint("Last-Event-ID: ", first))
	numbers := strings.NewReplacer("R0", strconv.Itoa(first), "R1", strconv.Itoa(first+1), "R2", strconv.Itoa(first+2))
	for _, r := range []*bufio.Reader{live, resumed} {
		for _, want := range []string{
			"retry: 1000\nid: R0",
			"event: put\n" + `data: {"type":"put","key":"sse/b","value":"x\ny","createRevision":R1,"modRevision":R1,"version":1}` + "\nid: R1",
			"event: delete\n" + `data: {"type":"delete","key":"sse/a","modRevision":R2}`,
			"event: delete\n" + `data: {"type":"delete","key":"sse/b","modRevision":R2}` + "\nid: R2",
		} {
			if got, want := nextEvent(t, r), numbers.Replace(want); got != want {
				t.Fatalf("got\n%s\nwant\n%s", got, want)
			}
		}
	}

	// The id of an idle stream follows the revision, so its client does not fall out of the history.
	idle := apitest.OpenStream(t, address, target+"&heartbeat=1ms", apitest.AcceptEvents)
	apitest.Expect(t, address, "PUT /v3/keys/elsewhere", "", 201, "")
	poll.Until(t, "a heartbeat has the new revision", func() bool { return nextEvent(t, idle) == fmt.Sprint(": heartbeat\nid: ", first+3) })

	apitest.Expect(t, address, "POST /v3/kv/compaction", fmt.Sprintf(`{"revision":%d}`, first+3), 200, "")
	late := apitest.OpenStream(t, address, target, apitest.AcceptEvents, fmt.Sprint("Last-Event-ID: ", first))
	if got, err := io.ReadAll(late); err != nil || !strings.Contains(string(got), "event: compacted\ndata: {\"error\":\"the history is compacted") {
		t.Errorf("got %s, %v", got, err)
	}
}

func testGeneratedV3Client(t *testing.T, node *cluster.Node) {
	address := apitest.Serve(t, node, httpapi.Config{})
	c, err := v3keys.NewClientWithResponses("http://"+address, v3keys.WithHTTPClient(apitest.HTTPClient(t)))
	if err != nil {
		t.Fatal(err)
	}
	const key = "/generated//../a b"
	put, err := c.PutFlatKeyWithTextBodyWithResponse(t.Context(), key, &v3keys.PutFlatKeyParams{IfNoneMatch: new("*")}, "[1]")
	if err != nil || put.JSON201 == nil || *put.JSON201.Key != key {
		t.Fatalf("%+v, %v", put, err)
	}
	if got, err := c.GetFlatKeyWithResponse(t.Context(), key, nil); err != nil || string(got.Body) != "[1]" {
		t.Errorf("%+v, %v", got, err)
	}
	// A value is JSON only to a client that takes nothing else.
	if h, _ := apitest.Expect(t, address, "GET /v3/keys/"+url.PathEscape(key), "", 200, "[1]", "Accept: application/json"); h.Get("Content-Type") != "application/json" {
		t.Errorf("got %v", h)
	}
	page, err := c.GetFlatKeyWithResponse(t.Context(), "/generated/", &v3keys.GetFlatKeyParams{Prefix: new(true)})
	if err != nil || page.JSON200 == nil || len(*page.JSON200.Kvs) != 1 {
		t.Errorf("%+v, %v", page, err)
	}
}
