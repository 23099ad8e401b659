package httpapi_test

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/store"
)

type pageNode struct {
	Key, Value    string
	ModifiedIndex uint64
	Nodes         []pageNode
}

// pageBody is a listing, a count, a search or a page of events.
type pageBody struct {
	Node   pageNode
	Nodes  []pageNode
	Count  int
	Index  uint64
	Events []pageBody
}

// flatten returns "key=value" for all nodes, parents first.
func flatten(nodes []pageNode) (lines []string) {
	for _, n := range nodes {
		lines = append(append(lines, n.Key+"="+n.Value), flatten(n.Nodes)...)
	}
	return lines
}

// getPage returns a response, and the target of the next page or "".
func getPage(t *testing.T, address, target string) (body pageBody, next string) {
	t.Helper()
	resp, text := apitest.Request(t, address, "GET", target, "")
	if err := json.Unmarshal([]byte(text), &body); err != nil || resp.StatusCode != http.StatusOK {
		t.Fatalf("%s: %s %.200s (%v)", target, resp.Status, text, err)
	}
	link, _, found := strings.Cut(strings.TrimPrefix(resp.Header.Get("Link"), "<"), ">")
	if !found {
		return body, ""
	}
	base, errBase := url.Parse(target)
	ref, errRef := url.Parse(link)
	if err := errors.Join(errBase, errRef); err != nil {
		t.Fatal(err)
	}
	return body, base.ResolveReference(ref).String()
}

func TestPagesShowOneSnapshot(t *testing.T) {
	t.Parallel()
	keys := []string{"/a/b/c/d", "/a/b/e", "/a/b-c", "/a/_h/x", "/a/z", "/b c+&#%>/ü\n/x", "/_g/x", "/c", "/d/x", "/e/x"}
	apitest.OnGroups(t, func(t *testing.T, b httpapi.Backend, address string) {
		var index uint64
		for _, key := range keys {
			index = apitest.SetKey(t, b, key, "0")
		}
		for _, target := range []string{
			"/v2/keys/?sorted=true", "/v2/keys/?recursive=true", "/v2/keys/?recursive=true&depth=2",
			"/v2/keys/a?recursive=true&hidden=true", "/v2/search?q=x&hidden=true",
		} {
			for _, bound := range []string{"&maxBytes=1", "&limit=3"} {
				whole, _ := getPage(t, address, target+"&quorum=true")
				want := flatten(append(whole.Nodes, whole.Node.Nodes...))
				var got []string
				for next := target + bound; next != ""; {
					var page pageBody
					page, next = getPage(t, address, next)
					got = append(got, slices.DeleteFunc(flatten(append(page.Nodes, page.Node.Nodes...)), func(line string) bool {
						return strings.HasSuffix(line, "=") && slices.Contains(got, line) // a repeated directory
					})...)
					index = apitest.SetKey(t, b, []string{"/a/z", "/e/x", "/c"}[len(got)%3], fmt.Sprint(index))
				}
				if len(want) < 5 || !slices.Equal(got, want) {
					t.Errorf("%s%s:\ngot  %q\nwant %q", target, bound, got, want)
				}
			}
		}
		// With four groups most of these are in a group that is behind the index.
		for _, key := range []string{"/a/z", "/d/x", "/_g/x"} {
			index = apitest.SetKey(t, b, "/c", "later")
			resp, _ := apitest.Request(t, address, "GET", fmt.Sprint("/v2/keys", key, "?atIndex=", index), "")
			if got := resp.Header.Get("X-Etcd-Index"); resp.StatusCode != http.StatusOK || got != fmt.Sprint(index) {
				t.Errorf("%s at %d: %s at %s", key, index, resp.Status, got)
			}
		}
		if _, text := apitest.Request(t, address, "GET", "/v2/keys/c?atIndex=999999", ""); !strings.Contains(text, `"errorCode":203`) {
			t.Errorf("a read of the future: %s", text)
		}
	})
}

func TestPageWorkIsBounded(t *testing.T) {
	t.Parallel()
	m := newMember(t)
	address := apitest.Serve(t, m, httpapi.Config{})
	large := strings.Repeat("v", 1<<20)
	for i := range 36 {
		set(m, fmt.Sprintf("/d/_%02d", i), large)
	}
	set(m, "/d/z", large[:100_000]+"needle")
	for _, target := range []string{"/v2/keys/d?limit=10&keysOnly=true", "/v2/search?q=needle&hidden=true&keysOnly=true"} {
		page, next := getPage(t, address, target)
		if len(page.Nodes)+len(page.Node.Nodes) > 0 || next == "" {
			t.Fatalf("%s: got %v and link %q, want an empty page with a link", target, page, next)
		}
		page, next = getPage(t, address, next)
		if got := flatten(append(page.Nodes, page.Node.Nodes...)); !slices.Equal(got, []string{"/d/z="}) || next != "" {
			t.Errorf("%s: the second page has %q and link %q", target, got, next)
		}
	}
	if page, _ := getPage(t, address, "/v2/keys/d?count=true"); page.Count != 1 {
		t.Errorf("count = %d, want 1", page.Count)
	}
	page, _ := getPage(t, address, "/v2/keys/d?limit=10&hidden=true&encoding=base64")
	if nodes := page.Node.Nodes; len(nodes) != 3 || nodes[0].Value != base64.StdEncoding.EncodeToString([]byte(large)) {
		t.Errorf("got %d nodes, want the 3 that fill a page, in base64", len(nodes))
	}
}

func TestLargeReadsNeedMemory(t *testing.T) {
	t.Parallel()
	simtest.Run(t, testLargeReadsNeedMemory)
}

func testLargeReadsNeedMemory(t *testing.T) {
	m := newMember(t)
	set(m, "/d/a", strings.Repeat("v", 100_000))
	s := httpapi.NewServer(m, httpapi.Config{})
	address := apitest.Run(t, s)
	for _, target := range []string{
		"/v2/keys/d?limit=1", "/v2/keys/d/a?raw=true", "/v2/search?q=v", "/v2/events?since=1", "/v2/keys/d/a?wait=true&waitIndex=1&timeout=1m",
	} {
		release := s.HoldMemory()
		rejected, _ := apitest.Request(t, address, "GET", target, "")
		release()
		served, _ := apitest.Request(t, address, "GET", target, "")
		if rejected.StatusCode != http.StatusServiceUnavailable || served.StatusCode != http.StatusOK {
			t.Errorf("%s: %s without memory, %s with", target, rejected.Status, served.Status)
		}
		poll.Until(t, "the memory is returned", func() bool { return s.MemoryUsed() == 0 })
	}
}

func TestRawRead(t *testing.T) {
	m := newMember(t)
	h := httpapi.NewServer(m, httpapi.Config{}).Handler()
	req := httptest.NewRequestWithContext(t.Context(), "GET", "/v2/keys/a?raw=true", nil)
	for _, tc := range []struct{ value, accept, want string }{
		{`{"a":1}`, "text/html, Application/JSON;q=0.5", "application/json"},
		{`{"a":1}`, "*/*, application/json;q=0", "text/plain; charset=utf-8"},
		{"5432", "*/*", "text/plain; charset=utf-8"},
		{"[1]", "application/json, text/plain", "text/plain; charset=utf-8"},
		{"<script>", "text/html", "text/plain; charset=utf-8"},
		{"", "*/*", "text/plain; charset=utf-8"},
		{"\"\xff\"", "*/*", "application/octet-stream"},
		{`"` + strings.Repeat("v", 1<<20-2) + `"`, "application/json", "application/json"},
	} {
		set(m, "/a", tc.value)
		req.Header.Set("Accept", tc.accept)
		w := httptest.NewRecorder()
		h.ServeHTTP(w, req)
		if got := w.Header().Get("Content-Type"); got != tc.want || w.Body.String() != tc.value {
			t.Errorf("%.20q, accepting %s: %s, %.20q", tc.value, tc.accept, got, w.Body)
		}
	}
	if err := m.st.Flush(); err != nil {
		t.Fatal(err)
	}
	// Other goroutines allocate, too, so one quiet run is enough.
	poll.Until(t, "a read of 1 MiB copies it once at most", func() bool {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		h.ServeHTTP(discard{http.Header{}}, req)
		runtime.ReadMemStats(&after)
		t.Logf("allocated %d bytes", after.TotalAlloc-before.TotalAlloc)
		return after.TotalAlloc-before.TotalAlloc < 3<<19
	})
}

// The directories that a page repeats must leave room for its nodes, however long their keys are.
func TestPagesBelowLongDirectories(t *testing.T) {
	m := newMember(t)
	dir := strings.Repeat("/"+strings.Repeat("d", 99), 300) // with its ancestors, more than maxPageBytes
	for _, name := range []string{"/a", "/b", "/c"} {
		m.apply(store.Command{Old: true, Op: store.OpSet, Key: store.ParseKey(dir + name)})
	}
	w := httptest.NewRecorder()
	httpapi.NewServer(m, httpapi.Config{}).Handler().ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/v2/keys?recursive=true&after="+dir+"/a", nil))
	if w.Code != http.StatusOK || !strings.Contains(w.Body.String(), `d/c"`) || w.Header().Get("Link") != "" {
		t.Errorf("status %d, %d bytes, a Link of %d", w.Code, w.Body.Len(), len(w.Header().Get("Link")))
	}
}
