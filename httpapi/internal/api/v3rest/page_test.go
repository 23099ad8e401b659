package v3rest_test

import (
	"encoding/json"
	"fmt"
	"net/url"
	"strings"
	"testing"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/openapi/client/v3keys"
)

// v3Pages follows the pages of a prefix, and returns their names without it. Sub-prefixes are in
// brackets, and a bar ends each page but the last. between runs after each page.
func v3Pages(t *testing.T, address, prefix, query string, between func()) string {
	t.Helper()
	var names []string
	nameOf := func(text *string, raw *[]byte) string {
		if raw != nil {
			text = new(string(*raw))
		}
		return strings.TrimPrefix(*text, prefix)
	}
	for next := new("?prefix=true&" + query); next != nil; between() {
		_, body := apitest.Expect(t, address, "GET /v3/keys/"+url.PathEscape(prefix)+*next, "", 200, "")
		var page v3keys.FlatResult
		if err := json.Unmarshal([]byte(body), &page); err != nil {
			t.Fatal(err)
		}
		for _, kv := range *page.Kvs {
			names = append(names, nameOf(kv.Key, kv.KeyBase64))
		}
		if page.Prefixes != nil {
			for _, p := range *page.Prefixes {
				names = append(names, "["+nameOf(p.Key, p.KeyBase64)+"]")
			}
		}
		if next = page.Next; next != nil {
			names = append(names, "|")
		}
	}
	return strings.Join(names, " ")
}

func testRESTLevelsAndSearches(t *testing.T, node *cluster.Node) {
	address := apitest.Serve(t, node, httpapi.Config{})
	for _, name := range []string{"", "/x", "../x", "a", "a.b", "a/", "a/b", "a/c/d", "a0", "b::c", "\xff/x"} {
		apitest.Expect(t, address, "PUT /v3/keys/"+url.PathEscape("level/"+name), "Value of "+name, 201, "")
	}
	for _, tt := range []struct{ prefix, query, want string }{
		{"level/", "delimiter=/", " a a.b a0 b::c [../] [/] [a/] [\xff/]"},
		{"level/", "delimiter=/&limit=2", " [../] | a [/] | a.b [a/] | a0 b::c | [\xff/]"},
		{"level/", "delimiter=/&after=level/a/b", "a0 b::c [\xff/]"},
		{"level/", "delimiter=/&after=level/a.b&limit=1", "[a/] | a0 | b::c | [\xff/]"},
		{"level/a/", "delimiter=/", " b [c/]"},
		{"level/a", "delimiter=/", " .b 0 [/]"},
		{"level/b", "delimiter=::", "[::]"},
		{"level/none", "delimiter=/", ""},
		{"level/", "q=a/", "a/ a/b a/c/d"},
		{"level/", "q=of+a/&limit=2&keysOnly=true", "a/ a/b | a/c/d"},
		{"level/", "q=of+a/&in=key", ""},
		{"level/", "q=level&in=value", ""},
		{"level/", "q=VALUE+OF+B", ""},
		{"level/", "q=VALUE+OF+B&case=ignore", "b::c"},
		{"level/", "q=level/a%3Fb&match=glob", "a.b a/b"},
		{"level/", "q=%FF", "\xff/x"},
	} {
		if got := strings.TrimRight(v3Pages(t, address, tt.prefix, tt.query, func() {}), " "); got != tt.want {
			t.Errorf("%s?%s: got %q, want %q", tt.prefix, tt.query, got, tt.want)
		}
	}

	apitest.Expect(t, address, "PUT /v3/keys/level/leased?ttl=9000", "", 201, "")
	const leased = "GET /v3/keys/level/leased?prefix=true&keysOnly=true"
	apitest.Expect(t, address, leased, "", 200, `"version":1}`)
	h, _ := apitest.Expect(t, address, leased+"&leases=true", "", 200, `","ttl":8`)

	remove := func() { apitest.Expect(t, address, "DELETE /v3/keys/level/?prefix=true", "", 200, "") }
	if got, want := v3Pages(t, address, "level/a/", "delimiter=/&limit=1", remove), " | b | [c/]"; got != want {
		t.Errorf("while the keys are deleted: got %q, want %q", got, want)
	}
	apitest.Expect(t, address, "POST /v3/lease/revoke", `{"ID":`+leaseOf(t, address, leased, h.Get("X-Witan-Revision"))+`}`, 200, "")
	apitest.Expect(t, address, leased+"&leases=true&revision="+h.Get("X-Witan-Revision"), "", 200, `"}]}`)
}

// leaseOf returns the lease of the first key of a page at a revision.
func leaseOf(t *testing.T, address, line, revision string) string {
	t.Helper()
	_, body := apitest.Expect(t, address, line+"&leases=true&revision="+revision, "", 200, `"lease"`)
	_, rest, _ := strings.Cut(body, `"lease":"`)
	id, _, _ := strings.Cut(rest, `"`)
	return id
}

// A costly search ends a page that has found nothing, and the next one goes on from there.
func testRESTSearchIsBounded(t *testing.T, node *cluster.Node) {
	address := apitest.Serve(t, node, httpapi.Config{})
	prefix := "bounded/" + strings.Repeat("k", 3500)
	for i := range 12 {
		apitest.Expect(t, address, fmt.Sprintf("PUT /v3/keys/%s%02d", prefix, i), "", 201, "")
	}
	if got := v3Pages(t, address, prefix, "match=glob&q="+strings.Repeat("*", 1000)+"11", func() {}); got != "| 11" {
		t.Errorf("got %q", got)
	}
}
