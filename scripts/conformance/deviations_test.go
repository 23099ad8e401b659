package main

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

func find(t *testing.T, name string) deviation {
	t.Helper()
	for _, d := range deviations() {
		if d.name == name {
			return d
		}
	}
	t.Fatalf("no deviation %s", name)
	return deviation{}
}

func TestDeviationsAreNamedOnce(t *testing.T) {
	seen := make(map[string]bool)
	for _, d := range deviations() {
		if seen[d.name] || d.where == "" || d.why == "" {
			t.Errorf("%q: named twice, or without a section or a reason", d.name)
		}
		seen[d.name] = true
	}
}

func TestAmendPath(t *testing.T) {
	amend := find(t, "clean-path").amend
	redirect := reply(301, "", "").with("Location", "/somewhere")
	for target, want := range map[string]string{
		"/v2/keys//a/b":                "/v2/keys/a/b",
		"/v2/keys/a/../b?x=1":          "/v2/keys/b?x=1",
		"/v2/keys/../auth/users":       "/v2/keys/auth/users",
		"/v2/keys/%2Fa%20b":            "/v2/keys/a%20b",
		"/v2/keys/..%2F..%2F0":         "/v2/keys/0",
		"/v2/members//":                "", // not a key
		"/v2/keys/a?wait=true&x=%2F..": "", // clean
	} {
		a, ok := amend(fakeExchange("PUT", target, redirect, reply(201, "5", node5)))
		if ok != (want != "") || ok && (a.side != left || a.req.target != want) {
			t.Errorf("%s: %t %+v", target, ok, a)
		}
	}
	if _, ok := amend(fakeExchange("PUT", "/v2/keys//a", reply(404, "5", lost), reply(201, "5", node5))); ok {
		t.Error("taken for a redirect: 404")
	}
}

func TestAmendSemicolons(t *testing.T) {
	amend := find(t, "semicolons").amend
	rejected := reply(400, "0", `{"errorCode":210,"message":"Invalid POST form","cause":"invalid semicolon separator in query","index":0}`)
	a, ok := amend(fakeExchange("GET", "/v2/keys/a?x=1;y=2", rejected, reply(200, "5", node5)))
	if !ok || a.side != left || a.req.target != "/v2/keys/a?x=1%3By=2" {
		t.Errorf("%t %+v", ok, a)
	}
	other := reply(400, "0", `{"errorCode":210,"message":"Invalid POST form","cause":"invalid URL escape","index":0}`)
	if _, ok := amend(fakeExchange("GET", "/v2/keys/a?x=1;y=2", other, reply(200, "5", node5))); ok {
		t.Error("another 210 was taken for it")
	}
}

func TestAmendUnread(t *testing.T) {
	amend := find(t, "unread-body").amend
	rejected := func(cause string) response {
		return reply(400, "0", `{"errorCode":209,"message":"Invalid field","cause":"`+cause+`","index":0}`)
	}
	const unread, condition = "the body would not be read, because", "the body of a DELETE is not read: send"
	for _, tc := range []struct{ method, target, cause, want string }{
		{"PUT", "/v2/keys/a", unread, "/v2/keys/a?value="},
		{"POST", "/v2/keys/a?ttl=5", unread, "/v2/keys/a?ttl=5&value="},
		{"DELETE", "/v2/keys/a", condition, "/v2/keys/a"},
		{"PUT", "/v2/keys/a?value=1", "a body that is not a form is not read: send", "/v2/keys/a?value=1"},
		{"PUT", "/v2/keys/a?Value=1", `the parameter \"Value\" is not read: send`, "/v2/keys/a?ignored=1"},
		{"DELETE", "/v2/keys/a", "invalid value", ""},
		{"PUT", "/v2/keys/a", "invalid value", ""},
	} {
		a, ok := amend(fakeExchange(tc.method, tc.target, reply(200, "5", node5), rejected(tc.cause)))
		if ok != (tc.want != "") || ok && (a.side != right || a.req.target != tc.want) {
			t.Errorf("%v: %t %+v", tc, ok, a)
		}
	}
}

func TestAmendLengths(t *testing.T) {
	amend := find(t, "two-lengths").amend
	rejected := reply(400, "0", `{"errorCode":210,"message":"Invalid POST form","cause":"the request has both","index":0}`)
	x := fakeExchange("PUT", "/v2/keys/a", reply(200, "5", node5), rejected)
	x.reqs[right].header = []string{"Transfer-Encoding: chunked"}
	if a, ok := amend(x); ok {
		t.Errorf("one length: %+v", a)
	}
	x.reqs[right].header = []string{"content-length: 7", "Transfer-Encoding: chunked"}
	if a, ok := amend(x); !ok || a.side != right || a.req.has("Content-Length") || !a.req.has("Transfer-Encoding") {
		t.Errorf("both: %t %+v", ok, a)
	}
}

func TestAmendTTL(t *testing.T) {
	amend := find(t, "long-ttl").amend
	rejected := reply(400, "0", `{"errorCode":202,"message":"The given TTL in POST form is not a number","cause":"invalid value for \"ttl\"","index":0}`)
	for ttl, want := range map[string]bool{"99999999999": true, "7000000000": false, "x": false, "": false} {
		a, ok := amend(fakeExchange("PUT", "/v2/keys/a?ttl="+ttl, reply(201, "5", node5), rejected))
		if ok != want || ok && (a.side != right || a.req.target != "/v2/keys/a?ttl=") {
			t.Errorf("ttl=%s: %t %+v", ttl, ok, a)
		}
	}
	if _, ok := amend(fakeExchange("PUT", "/v2/keys/a?ttl=99999999999", reply(400, "0", lost), rejected)); ok {
		t.Error("etcd refused it, too")
	}
}

func TestAmendLimits(t *testing.T) {
	value, key := find(t, "value-limit").amend, find(t, "key-limit").amend
	tooLarge := reply(413, "0", `{"errorCode":210,"message":"Invalid POST form","index":0}`)
	invalid := reply(400, "0", `{"errorCode":209,"message":"Invalid field","index":0}`)
	for n, want := range map[int]bool{maxValue: false, maxValue + 1: true} {
		a, ok := value(fakeExchange("PUT", "/v2/keys/a?value="+strings.Repeat("x", n), reply(201, "5", node5), tooLarge))
		if ok != want || ok && (!a.skip || len(a.repair[left]) != 1 || len(a.repair[right]) != 2) {
			t.Errorf("value of %d: %t", n, ok)
		}
	}
	for n, want := range map[int]bool{maxKey - 1: false, maxKey: true} {
		if _, ok := key(fakeExchange("PUT", "/v2/keys/"+strings.Repeat("k", n), reply(201, "5", node5), invalid)); ok != want {
			t.Errorf("key of %d: %t", n+1, ok)
		}
	}
	depth := find(t, "key-depth").amend
	for n, want := range map[int]bool{maxDepth: false, maxDepth + 1: true} {
		a, ok := depth(fakeExchange("PUT", "/v2/keys"+strings.Repeat("/d", n)+"?value=v", reply(201, "5", node5), invalid))
		if ok != want || ok && a.repair[left][0].target != "/v2/keys/d?recursive=true" {
			t.Errorf("%d parts: %t %+v", n, ok, a)
		}
	}
	if a, ok := key(fakeExchange("GET", "/v2/keys/"+strings.Repeat("k", maxKey), reply(404, "5", lost), invalid)); !ok || a.repair[left] != nil {
		t.Error("a read of a long key needs no healing")
	}
}

func TestExplains(t *testing.T) {
	length, version, cors := find(t, "content-length"), find(t, "version"), find(t, "cors-off")
	all := reply(200, "5", node5).with("Access-Control-Allow-Origin", "*")
	one := all.with("Access-Control-Allow-Origin", "http://x")
	chunked := response{status: 200, chunked: true, length: -1}
	long, short := response{status: 200, length: 3000}, response{status: 200, length: 100}
	for _, tc := range []struct {
		name  string
		d     deviation
		x     *exchange
		class string
		want  bool
	}{
		{"length", length, fakeExchange("GET", "/v2/keys/a", chunked, long), "header:Transfer-Encoding", true},
		{"length of little", length, fakeExchange("GET", "/v2/keys/a", chunked, short), "header:Transfer-Encoding", false},
		{"length the other way", length, fakeExchange("GET", "/v2/keys/a", long, chunked), "header:Transfer-Encoding", false},
		{"length of HEAD", length, fakeExchange("HEAD", "/v2/keys/a", response{length: -1}, long), "header:Content-Length", true},
		{"length lost on HEAD", length, fakeExchange("HEAD", "/v2/keys/a", long, response{length: -1}), "header:Content-Length", false},
		{"cors", cors, fakeExchange("GET", "/v2/keys/a", all, reply(200, "5", node5)), "header:Access-Control-Allow-Origin", true},
		{"other cors", cors, fakeExchange("GET", "/v2/keys/a", all, one), "header:Access-Control-Allow-Origin", false},
		{"cors the other way", cors, fakeExchange("GET", "/v2/keys/a", reply(200, "5", node5), all), "header:Access-Control-Allow-Origin", false},
		{"not cors", cors, fakeExchange("GET", "/v2/keys/a", all, reply(200, "5", node5)), "header:Allow", false},
		{"version", version, fakeExchange("GET", "/version", response{}, reply(200, "", `{"etcdserver":"3.7.4","etcdcluster":"3.7.0","storage":"3.7.0"}`)), "body:etcdserver", true},
		{"another version", version, fakeExchange("GET", "/version", response{}, reply(200, "", `{"etcdserver":"9.9.9","etcdcluster":"2.3.0"}`)), "body:etcdserver", false},
		{"version's type", version, fakeExchange("GET", "/version", response{}, reply(200, "", `{"etcdserver":"3.7.4","etcdcluster":"3.7.0","storage":"3.7.0"}`)), "header:Content-Type", false},
	} {
		if got := tc.d.explains(tc.x, difference{class: tc.class}); got != tc.want {
			t.Errorf("%s: %t", tc.name, got)
		}
	}
}

// A difference that is explained must not call for an amendment: both servers
// may reject a request alike and differ in their headers alone.
func TestAmendOnlyWhatIsUnexplained(t *testing.T) {
	rejected := reply(400, "0", `{"errorCode":210,"message":"Invalid POST form","cause":"invalid semicolon separator in query","index":0}`)
	x := fakeExchange("PUT", "/v2/keys/a?x=1;y=2", rejected.with("Access-Control-Allow-Origin", "*"), rejected)
	pl := v2player{&player{pair: fakePair(1), deviations: deviations(), report: newReport()}}
	c, skip := pl.amend(x, pl.pair.compare(x, true))
	if skip || pl.report.deviations["semicolons"] != 0 || x.reqs[left].target != "/v2/keys/a?x=1;y=2" {
		t.Errorf("amended to %q", x.reqs[left].target)
	}
	if rest := pl.dropExplained(x, c); len(rest) > 0 || pl.report.deviations["cors-off"] != 1 {
		t.Errorf("left over: %v, deviations %v", rest, pl.report.deviations)
	}
}

func TestWatchDeviations(t *testing.T) {
	hidden, ancestor := find(t, "history-hidden").watch, find(t, "history-ancestor").watch
	past := watchSpec{key: "/a/foobar", recursive: true, past: true}
	live := past
	live.past = false
	if !hidden(past, []string{"set /a/foobar/_h"}, nil) || hidden(past, []string{"set /a/foobar/h"}, nil) || hidden(live, []string{"set /a/foobar/_h"}, nil) {
		t.Error("history-hidden")
	}
	if !ancestor(past, []string{"delete /a/foo"}, nil) || ancestor(past, []string{"set /a/foo"}, nil) ||
		ancestor(past, []string{"delete /b"}, nil) || ancestor(live, []string{"delete /a/foo"}, nil) || ancestor(past, []string{"delete /a/foobar"}, nil) {
		t.Error("history-ancestor")
	}
}

// TestDifferencesPage checks that the page for users marks a row with the name of each deviation, and with no other name.
func TestDifferencesPage(t *testing.T) {
	page, err := os.ReadFile("../../docs/differences.md")
	if err != nil {
		t.Fatal(err)
	}
	marked := make(map[string]bool)
	for _, m := range regexp.MustCompile(`<!--([a-z0-9-]+)-->`).FindAllStringSubmatch(string(page), -1) {
		marked[m[1]] = true
	}
	for _, d := range append(deviations(), deviationsV3()...) {
		if !marked[d.name] {
			t.Errorf("docs/differences.md has no row marked <!--%s-->: %s", d.name, d.why)
		}
		delete(marked, d.name)
	}
	for name := range marked {
		t.Errorf("docs/differences.md marks a row with %s, which is not a deviation", name)
	}
}
