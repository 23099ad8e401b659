package coordapi_test

import (
	"net/url"
	"strings"

	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
)

func testUseLists(u *usesCluster) {
	for _, name := range []string{"list-a", "list-b", "list-c"} {
		u.m0.expect("POST /v2/locks/"+name+"?ttl=1h", 201)
		u.m0.expect("POST /v2/elections/"+name+"?ttl=1h", 201)
		u.m0.expect("POST /v2/queues/"+name+"/jobs", 201)
		u.publish(name, "m")
	}
	u.m0.expect("DELETE "+u.m0.expect("POST /v2/locks/list-0", 201).url, 200)
	u.m0.expect("DELETE "+u.m0.expect("POST /v2/elections/list-0", 201).url, 200)
	for use, count := range map[string]string{"locks": `"holderCount":1`, "elections": `"candidates":1`, "queues": `"ready":1`, "topics": `"messageCount":1`} {
		var pages []string
		for target := "/v2/" + use + "?q=list-&limit=2"; target != ""; {
			a := u.m1.expect("GET "+target, 200)
			pages = append(pages, a.Locks.String()+a.Elections.String()+a.Queues.String()+a.Topics.String())
			target, _, _ = strings.Cut(strings.TrimPrefix(a.header.Get("Link"), "<"), ">")
		}
		expectSame(u.T, use, strings.Join(pages, ", "), "list-a list-b, list-c")
		u.m2.expect("GET /v2/"+use+"?q=list-c", 200, count)
		u.m2.expect("GET /v2/"+use+"?q=none", 200, `{"`+use+`":[]}`)
	}
	u.m0.expect("POST /v2/queues/list-a/jobs", 201)
	u.m2.expect("GET /v2/queues/list-a?maxCount=1", 200, `"ready":1,`, `"atLeast":true`)
}

func testBinaryValues(u *usesCluster) {
	const body, shown = " a=%zz\xff\x00", `"valueBase64":"YT0lenr/AA=="`
	for _, use := range []string{"locks", "elections"} {
		held := u.m0.expect("POST /v2/"+use+"/binary"+body, 201, shown)
		u.m1.expect("POST /v2/"+use+"/binary", 409, shown)
		u.m1.expect("GET /v2/"+use+"/binary", 200, shown)
		u.m1.expect("DELETE "+held.url, 200)
	}
	u.m0.with(apitest.AsJSON).expect("POST /v2/queues/binary/jobs"+body, 201)
	u.m1.expect("DELETE "+u.m1.expect("POST /v2/queues/binary/claims?maxTries=1", 201, shown).url+"?retry=0", 200)
	u.m2.expect("GET /v2/queues/binary/failed", 200, shown)
	u.m0.expect("POST /v2/topics/binary/messages"+body, 201)
	u.m0.expect("POST /v2/topics/binary/messages", 201)
	u.m1.expect("GET /v2/topics/binary/messages", 200, shown, `"value":""`)
}

// badUses has the cause for each request that gets 400.
var badUses = map[string]string{
	"POST /v2/locks/n?ttl=soon":             `\"ttl\" is \"soon\"`,
	"POST /v2/locks/n?ttl=0":                "at least 1s",
	"POST /v2/locks/n?ttl=-5":               "ttl",
	"POST /v2/locks/n?ttl=100000h":          "ten years",
	"POST /v2/locks/n?ttl=1&ttl=2":          "more than once",
	"POST /v2/locks/n?ttl=%zz":              "cannot be read",
	"POST /v2/locks/n?limit=0":              "from 1 to",
	"POST /v2/locks/n?limit=1.5":            "whole number",
	"POST /v2/locks/n?wait=yes":             "true or false",
	"POST /v2/locks/n?timeout=5":            "needs wait=true",
	"POST /v2/locks/n?wait=true&timeout=-1": "timeout",
	"POST /v2/locks/n?wiat=true":            "not a parameter of this request, which takes ttl,",
	"POST /v2/locks/n ttl=60":               "belong in the query",
	"POST /v2/elections/n wait=true&ttl=60": "belong in the query",
	"POST /v2/barriers/n?count=1&wait=no":   "true or false",
	"PUT /v2/locks/n/id ttl=5":              "takes no body",
	"DELETE /v2/locks/n/id?ttl=5":           "takes none",
	"GET /v2/locks?limit=1001":              "from 1 to 1000",
	"GET /v2/locks?after=..":                "page before",
	"GET /v2/queues?after=a/b":              "page before",

	"POST /v2/locks/n value=a&ttl=600":              "belong in the query",
	"POST /v2/elections/n?ttl=5 host-a&wait=true":   "belong in the query",
	"POST /v2/barriers/n?count=2&name=a&expect=a,b": "once for each name",

	"POST /v2/elections/n?limit=2":  "not a parameter",
	"GET /v2/elections/n?token=one": "must be a number",

	"POST /v2/barriers/n":                          `\"count\" is missing`,
	"POST /v2/barriers/n?cuont=2":                  "not a parameter",
	"POST /v2/barriers/n?count=1001":               "from 1 to 1000",
	"POST /v2/barriers/n?count=1&name=%ff":         "UTF-8",
	"POST /v2/barriers/n?count=2&name=a&expect=a":  "never open",
	"POST /v2/barriers/n?count=1&name=b&expect=a":  "not among",
	"POST /v2/queues/n/jobs?delay=-1s":             "delay",
	"POST /v2/queues/n/claims?maxTries=0":          "from 1 to",
	"POST /v2/queues/n/claims ttl=5":               "takes no body",
	"PUT /v2/queues/n/claims/00000000000000000007": "not the id of a claim",
	"DELETE /v2/queues/n/claims/...owner":          "not the id of a claim",
	"DELETE /v2/queues/n/claims/1.owner?retry=":    "retry",

	"POST /v2/topics/n/messages?keep=0":                   "at least 1s",
	"GET /v2/topics/n/messages?after=first":               "must be a number",
	"GET /v2/topics/n/messages?after=999999999":           "not one of this cluster",
	"GET /v2/topics/n/messages?after=1&subscriber=s":      "give one of them",
	"GET /v2/topics/n/messages?subscriber=../../t":        "one part of a key",
	"PUT /v2/topics/n/subscribers/s?position=999999999":   "not one of this cluster",
	"PUT /v2/topics/n/subscribers/_s":                     "underscore",
	"DELETE /v2/topics/n/subscribers/..":                  "one part of a key",
	"DELETE /v2/locks/n/..":                               "one part of a key",
	"DELETE /v2/locks/n/%2e%2e%2f%2e%2e%2ffenced":         "one part of a key",
	"DELETE /v2/queues/n/failed/..%2F..%2F..%2F..%2Fa":    "one part of a key",
	"POST /v2/queues/n/failed/%2e%2e/retry":               "one part of a key",
	"DELETE /v2/locks/n/":                                 "ends with a slash",
	"POST /v2/queues//jobs":                               "empty",
	"POST /v2/locks/":                                     "empty",
	"POST /v2/locks/" + strings.Repeat("n", 256) + "?a=b": "at most 255",
}

func testBadInput(u *usesCluster) {
	small := u.serve(0, httpapi.Config{MaxValueBytes: 3})
	u.expectNoChange(func() {
		for line, cause := range badUses {
			u.m0.expect(line, 400, cause)
		}
		for _, pattern := range []string{"locks/*", "elections/*", "barriers/*?count=1", "queues/*/jobs", "queues/*/claims", "topics/*/messages"} {
			post := func(name string) string { return "POST /v2/" + strings.Replace(pattern, "*", name, 1) }
			for name, cause := range map[string]string{"..": "one part", "%2E": "one part", "..%2Fkeys": "one part", "_n": "underscore", "%ff": "UTF-8", "a%0Ab": "control"} {
				u.m0.expect(post(name), 400, cause)
			}
			u.m0.keyed("").expect(post("n"), 400, "Idempotency-Key")
			u.m0.keyed("a").keyed("b").expect(post("n"), 400, "Idempotency-Key")
			u.m0.keyed(strings.Repeat("k", 256)).expect(post("n"), 400, "Idempotency-Key")
			u.m0.with(apitest.ForeignPage).expect(post("n"), 403, "another origin")
		}
		for _, line := range []string{"PUT /v2/topics/n/subscribers/s", "DELETE /v2/locks/n/id", "DELETE /v2/queues/n/claims/1.owner"} {
			u.m0.with("Sec-Fetch-Site: cross-site").expect(line, 403, "another origin")
		}
		for _, line := range []string{"POST /v2/locks/n four", "POST /v2/queues/n/jobs four", "POST /v2/topics/n/messages four"} {
			small.expect(line, 413, "--max-value-bytes")
		}
		u.m0.expect("PUT /v2/locks/../keys/escaped?value=v", 404, "no such route")
		u.m0.expect("PUT /v2/locks/n", 405)
		u.m0.with("Accept: text/event-stream", "Last-Event-ID: x").expect("GET /v2/topics/n/messages", 400, "Last-Event-ID")
	})
}

// Names stay text, in keys and in URLs.
func testOddNames(u *usesCluster) {
	for _, name := range []string{"ü ?#&+", "%2F", "...", "007"} {
		held := u.m0.expect("POST /v2/locks/"+url.PathEscape(name), 201)
		expectSame(u.T, "the key", held.Key, "/locks/"+name+"/"+held.ID)
		expectSame(u.T, "the list", u.m1.expect("GET /v2/locks?q="+url.QueryEscape(name), 200).Locks, name)
		u.m2.expect("DELETE "+held.url, 200)
	}
	held := u.m0.with("X-Forwarded-Prefix: /witan").expect("POST /v2/locks/a:b", 201)
	expectSame(u.T, "the URL behind a proxy", held.url, "./a:b/"+held.ID)
}
