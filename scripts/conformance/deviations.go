package main

import (
	"net/url"
	"slices"
	"strconv"
	"strings"
)

// deviation is an intended difference between witan and etcd.
type deviation struct {
	name  string
	where string // the section that decides it
	why   string

	// explains reports whether d is exactly this deviation.
	explains func(x *exchange, d difference) bool

	// amend recognizes a deviation that needs further requests, to keep the two trees equal or to get
	// comparable responses.
	amend func(x *exchange) (amendment, bool)

	// watch reports whether the deviation explains why etcd's events differ from the expected ones,
	// which the journal predicts and witan has sent.
	watch func(w watchSpec, etcd, expected []string) bool

	// before may change what etcd is asked in the v3 API, and after may change the responses. Both report whether they
	// have.
	before func(x *exchange) bool
	after  func(x *exchange) bool

	// catchUp recognizes a v3 write that only witan has made, and returns the request with which etcd makes it too.
	// present is etcd's revision before the exchange.
	catchUp func(x *exchange, present int64) (request, bool)
}

// amendment holds the requests that make the two servers comparable again.
type amendment struct {
	// Send req to side. Its response replaces the first one.
	side int
	req  request
	// Or, if skip is set: compare nothing, and send these requests to make trees and indexes equal
	// again.
	repair [2][]request
	skip   bool
}

// Names of the deviations that the comparer itself tolerates.
const (
	devSorted      = "sorted-listings"
	devNegativeTTL = "no-negative-ttl"
	devFrontier    = "group-frontier"
)

// Limits of witan that etcd does not have.
const (
	maxTTL   = 7_000_000_000
	maxValue = 1 << 20
	maxKey   = 32_768
	maxDepth = 128
)

// deviations returns all intended differences.
func deviations() []deviation {
	return slices.Concat(requestDeviations(), responseDeviations(), memberDeviations(), watchDeviations(), []deviation{
		{name: devSorted, where: "docs/internals/v2-contract.md §1.7", why: "listings are always sorted; etcd's are in random order unless asked"},
		{name: devNegativeTTL, where: "docs/internals/design.md §5", why: "a node overdue for expiry shows no ttl; etcd shows a negative one"},
		{name: devFrontier, where: "docs/internals/design.md §3", why: "with several groups X-Etcd-Index of a read is the group's frontier, not the index of the last event"},
	})
}

// requestDeviations are about requests that witan accepts and etcd does not, or
// the other way round.
func requestDeviations() []deviation {
	return []deviation{{
		name: "clean-path", where: "docs/internals/v2-contract.md §1.1",
		why:   "unclean paths are served in place; etcd redirects, and clients lose method and body on the way",
		amend: amendPath,
	}, {
		name: "semicolons", where: "docs/internals/v2-contract.md §1.3",
		why: "a semicolon stands for itself, in a query and in a form; in 2.3 it separates the parameters of a query, and etcd built with Go 1.17 or later answers 210",
		amend: func(x *exchange) (amendment, bool) {
			req := x.reqs[left]
			hidden := req.method == "HEAD" && x.responses[left].status == 400 && strings.Contains(req.query(), ";")
			if !hidden && !strings.Contains(string(x.responses[left].body), "invalid semicolon separator in query") {
				return amendment{}, false
			}
			path, query, _ := strings.Cut(req.target, "?")
			req.target, req.body = path+"?"+strings.ReplaceAll(query, ";", "%3B"), strings.ReplaceAll(req.body, ";", "%3B")
			return amendment{side: left, req: req}, true
		},
	}, {
		name: "unread-body", where: "docs/internals/v2-contract.md §1.3",
		why:   "a body or a misspelled parameter that would not be read is refused if the value, a ttl or a condition may be in it; etcd ignores it",
		amend: amendUnread,
	}, {
		name: "unencoded-value", where: "docs/internals/v2-contract.md §1.3",
		why:   "a value that was evidently not encoded is refused if a + or an & would change it; etcd stores the changed value",
		amend: amendUnencoded,
	}, {
		name: "dot-segments", where: "docs/differences.md",
		why:   "a write whose path has . or .. as a segment is refused with 209; etcd redirects",
		amend: amendDots,
	}, {
		name: "connect", where: "docs/differences.md",
		why: "the connection ends after a refused CONNECT, since the bytes behind it may be meant for the tunnel; etcd reads them as a request",
		explains: func(x *exchange, d difference) bool {
			return x.reqs[left].method == "CONNECT" && d.class == "connection"
		},
	}, {
		name: "two-lengths", where: "docs/differences.md",
		why:   "a request with both Content-Length and Transfer-Encoding is refused, since a proxy may go by the other one; etcd goes by the second",
		amend: amendLengths,
	}, {
		name: "long-ttl", where: "docs/internals/v2-contract.md §1.14",
		why:   "a ttl above 7,000,000,000 s is a 202; in etcd it overflows and wraps",
		amend: amendTTL,
	}, {
		name: "value-limit", where: "docs/differences.md",
		why:   "a value above 1 MiB is refused with 413 and code 210; etcd takes up to 10 MiB of form",
		amend: amendValue,
	}, {
		name: "key-limit", where: "docs/differences.md",
		why:   "a key longer than 32,768 bytes is refused with 209; etcd has no limit of its own",
		amend: amendKey,
	}, {
		name: "key-depth", where: "docs/differences.md",
		why:   "a key of more than 128 parts is refused with 209 unless it or its directory exists; etcd has no limit, and work that grows with the square of the depth",
		amend: amendDepth,
	}}
}

// amendPath recognizes etcd's redirect to a clean path. It repeats the request to etcd with the
// path as witan cleans it, which never leaves /v2/keys.
func amendPath(x *exchange) (amendment, bool) {
	l := x.responses[left]
	if l.status != 301 && l.status != 307 || l.header.Get("Location") == "" {
		return amendment{}, false
	}
	return withCleanPath(x, left)
}

// amendDots recognizes witan's error 209 for a write with a dot segment, and repeats it with the clean path.
func amendDots(x *exchange) (amendment, bool) {
	if errorCode(x.responses[right]) != 209 || !strings.Contains(string(x.responses[right].body), "has the segment") {
		return amendment{}, false
	}
	return withCleanPath(x, right)
}

// withCleanPath repeats the request of one side with the clean path of its key.
func withCleanPath(x *exchange, side int) (amendment, bool) {
	req := x.reqs[side]
	key, ok := keyOf(req)
	if !ok {
		return amendment{}, false
	}
	req.target = (&url.URL{Path: keysPrefix + key}).EscapedPath()
	if q := x.reqs[side].query(); q != "" {
		req.target += "?" + q
	}
	return amendment{side: side, req: req}, req.target != x.reqs[side].target
}

// amendUnread recognizes witan's error 209 for a body that etcd ignores. It sends witan the request
// that etcd has in effect executed.
func amendUnread(x *exchange) (amendment, bool) {
	req, rejection := x.reqs[right], string(x.responses[right].body)
	switch {
	case errorCode(x.responses[right]) != 209:
		return amendment{}, false
	case takesBody(req.method) && strings.Contains(rejection, "the body would not be read"):
		separator := "?"
		if strings.Contains(req.target, "?") {
			separator = "&"
		}
		req.target += separator + "value="
		if strings.Contains(rejection, "Content-Type") { // not a form, so nothing in it counts
			req.body = ""
		}
	case strings.Contains(rejection, `the parameter \"`): // misspelled; etcd ignores it under any name
		_, name, _ := strings.Cut(rejection, `the parameter \"`)
		name, _, _ = strings.Cut(name, `\"`)
		rename := strings.NewReplacer(name+"=", "ignored=")
		req.target, req.body = rename.Replace(req.target), rename.Replace(req.body)
		return amendment{side: right, req: req}, req.target+req.body != x.reqs[right].target+x.reqs[right].body
	case isWrite(req.method) && strings.Contains(rejection, " is not read: send"):
		req.body = ""
	default:
		return amendment{}, false
	}
	return amendment{side: right, req: req}, true
}

// amendUnencoded recognizes witan's error 209 for a value that decoding would change. It sends witan the form as etcd
// has read it.
func amendUnencoded(x *exchange) (amendment, bool) {
	req := x.reqs[right]
	if errorCode(x.responses[right]) != 209 || !strings.Contains(string(x.responses[right].body), "--data-urlencode") {
		return amendment{}, false
	}
	form, err := url.ParseQuery(req.body)
	req.body = form.Encode()
	return amendment{side: right, req: req}, err == nil && req.body != x.reqs[right].body
}

// amendLengths recognizes witan's rejection of a request with both Content-Length and
// Transfer-Encoding. It repeats the request without Content-Length, which etcd ignores.
func amendLengths(x *exchange) (amendment, bool) {
	req := x.reqs[right]
	if !req.has("Content-Length") || !req.has("Transfer-Encoding") || errorCode(x.responses[right]) != 210 {
		return amendment{}, false
	}
	req.header = slices.DeleteFunc(slices.Clone(req.header), func(line string) bool {
		name, _, _ := strings.Cut(line, ":")
		return strings.EqualFold(name, "Content-Length")
	})
	return amendment{side: right, req: req}, true
}

// amendTTL recognizes witan's error 202 for a ttl that etcd treats as no ttl, and repeats the
// request without it.
func amendTTL(x *exchange) (amendment, bool) {
	req := x.reqs[right]
	ttl := req.parameter("ttl")
	n, err := strconv.ParseUint(ttl, 10, 64)
	if err != nil || n <= maxTTL || x.responses[left].status >= 300 || errorCode(x.responses[right]) != 202 {
		return amendment{}, false
	}
	without := strings.NewReplacer("ttl="+ttl, "ttl=")
	req.target, req.body = without.Replace(req.target), without.Replace(req.body)
	return amendment{side: right, req: req}, true
}

// amendValue recognizes witan's 413 for a large value. It deletes the key in etcd, and sends witan
// two writes so that both have two events.
func amendValue(x *exchange) (amendment, bool) {
	l, r := x.responses[left], x.responses[right]
	if len(x.reqs[right].parameter("value")) <= maxValue || l.status >= 300 || r.status != 413 || errorCode(r) != 210 {
		return amendment{}, false
	}
	return amendment{skip: true, repair: undo(x, x.reqs[right].path())}, true
}

// amendKey recognizes witan's error 209 for a long key.
func amendKey(x *exchange) (amendment, bool) {
	key, _ := keyOf(x.reqs[right])
	if len(key) <= maxKey || errorCode(x.responses[right]) != 209 {
		return amendment{}, false
	}
	if x.responses[left].status >= 300 || !isWrite(x.reqs[left].method) {
		return amendment{skip: true}, true
	}
	return amendment{skip: true, repair: undo(x, keysPrefix+"/conformance-undo")}, true
}

// amendDepth recognizes witan's error 209 for a deep key. In etcd it deletes the key's top-level
// directory, which holds nothing else.
func amendDepth(x *exchange) (amendment, bool) {
	key, _ := keyOf(x.reqs[right])
	if strings.Count(key, "/") <= maxDepth || errorCode(x.responses[right]) != 209 {
		return amendment{}, false
	}
	if x.responses[left].status >= 300 || !isWrite(x.reqs[left].method) {
		return amendment{skip: true}, true
	}
	heal := undo(x, keysPrefix+"/conformance-undo")
	first, _, _ := strings.Cut(key[1:], "/")
	heal[left][0].target = keysPrefix + "/" + first + "?recursive=true"
	return amendment{skip: true, repair: heal}, true
}

// undo returns requests that delete the key that only etcd wrote, and that make witan write and
// delete path.
func undo(x *exchange, path string) [2][]request {
	del := func(path string) request { return request{method: "DELETE", target: path} }
	return [2][]request{
		left:  {del(x.reqs[left].path())},
		right: {{method: "PUT", target: path, body: "value="}, del(path)},
	}
}

func isWrite(method string) bool { return takesBody(method) || method == "DELETE" }

// errorCode returns the errorCode of a response, or 0.
func errorCode(a response) int {
	t, _ := a.tree()
	return int(t.number("errorCode"))
}

// responseDeviations are differences in the form of responses.
func responseDeviations() []deviation {
	return []deviation{{
		name: "cors-off", where: "docs/internals/v2-contract.md §4.9",
		why: "no CORS headers unless --cors is given, as in 2.3; etcd 3.x allows every origin",
		explains: func(x *exchange, d difference) bool {
			name, ok := strings.CutPrefix(d.class, "header:")
			return ok && strings.HasPrefix(name, "Access-Control-Allow-") && x.responses[right].header.Get(name) == "" &&
				x.responses[left].header.Get("Access-Control-Allow-Origin") == "*"
		},
	}, {
		name: "content-length", where: "docs/internals/v2-contract.md §1.6",
		why: "an answer over 2 KiB says its length; etcd sends it in chunks, as net/http does when nobody sets the length",
		explains: func(x *exchange, d difference) bool {
			l, r := x.responses[left], x.responses[right]
			if x.reqs[left].method == "HEAD" {
				return d.class == "header:Content-Length" && l.length < 0 && r.length > 2048
			}
			return d.class == "header:Transfer-Encoding" && l.chunked && r.length > 2048
		},
	}, {
		name: "long-body", where: "docs/differences.md",
		why: "a body that is too long is refused before anything else, by member and gateway alike: without the cluster's id, and the connection ends",
		explains: func(x *exchange, d difference) bool {
			return (d.class == "header:X-Etcd-Cluster-Id" || d.class == "connection") && strings.Contains(string(x.responses[right].body), `"http: POST too large"`)
		},
	}, {
		name: "head", where: "docs/differences.md",
		why: "there is a HEAD wherever there is a GET, for those who check whether a member is there; etcd answers 405",
		explains: func(x *exchange, _ difference) bool {
			return x.reqs[left].method == "HEAD" && x.responses[left].status == 405 && x.responses[right].status != 405
		},
	}, {
		name: "index", where: "docs/differences.md",
		why: "GET / names the main paths, and other methods there get 405; etcd answers 404",
		explains: func(x *exchange, _ difference) bool {
			return x.reqs[left].path() == "/" && x.responses[left].status == 404 && (x.responses[right].status == 200 || x.responses[right].status == 405)
		},
	}, {
		name: "ttl-cause", where: "docs/internals/v2-contract.md §1.4",
		why: "the cause of a 202 tells a ttl that is too large from one that is no number, and names the largest",
		explains: func(x *exchange, d difference) bool {
			return d.class == "body:cause" && errorCode(x.responses[left]) == 202 && strings.Contains(string(x.responses[right].body), "is too large")
		},
	}, {
		name: "etag", where: "docs/differences.md",
		why: "a read of a key has its modifiedIndex as ETag, for conditional requests, and is not to be cached while its ttl counts down",
		explains: func(x *exchange, d difference) bool {
			l, r := x.responses[left], x.responses[right]
			ours := d.class == "header:Etag" || d.class == "header:Cache-Control" && r.header.Get("Cache-Control") == "no-store"
			return ours && l.header.Get("Etag") == "" && r.header.Get("Etag") != "" && r.status == 200
		},
	}, {
		name: "unbuffered", where: "docs/differences.md",
		why: "the head of a watch asks reverse proxies not to hold events back",
		explains: func(x *exchange, d difference) bool {
			return d.class == "header:X-Accel-Buffering" && x.responses[right].header.Get("X-Accel-Buffering") == "no"
		},
	}, {
		name: "version", where: "docs/internals/v2-contract.md §4.4",
		why: "/version claims 3.7.4",
		explains: func(x *exchange, d difference) bool {
			return x.reqs[left].path() == "/version" && strings.HasPrefix(d.class, "body:") &&
				strings.HasPrefix(string(x.responses[right].body), `{"etcdserver":"3.7.4","etcdcluster":"3.7.0","storage":"3.7.0"`)
		},
	}, {
		name: "metrics-format", where: "docs/monitoring.md",
		why: "/metrics has the Content-Type and Vary of a newer Prometheus library",
		explains: func(x *exchange, d difference) bool {
			return x.reqs[left].path() == "/metrics" && (d.class == "header:Content-Type" || d.class == "header:Vary")
		},
	}, {
		name: "no-expvar", where: "docs/monitoring.md",
		why: "/debug/vars is not served: it shows the command line, and /metrics has its figures",
		explains: func(x *exchange, _ difference) bool {
			return x.reqs[left].path() == "/debug/vars" && x.responses[right].status == 404
		},
	}}
}

// watchDeviations are etcd's known defects of watches (docs/internals/v2-contract.md §2.4). Each is
// tried only after witan was found to send exactly what it should.
func watchDeviations() []deviation {
	return []deviation{{
		name: "stream-replay", where: "docs/internals/v2-contract.md §2.4 item 1",
		why: "a stream with an old waitIndex replays all and goes on; etcd sends one event and falls silent for ever",
		watch: func(w watchSpec, etcd, expected []string) bool {
			return w.stream && w.past && len(etcd) == 1 && len(expected) > 1 && etcd[0] == expected[0]
		},
	}, {
		name: "no-duplicates", where: "docs/internals/v2-contract.md §2.4 item 2",
		why: "a stream sees the removal of its node once; etcd sends it twice",
		watch: func(w watchSpec, etcd, expected []string) bool {
			return w.stream && len(etcd) > len(expected) && slices.Equal(slices.Compact(slices.Clone(etcd)), expected)
		},
	}, {
		name: "history-hidden", where: "docs/internals/v2-contract.md §2.4 item 4",
		why: "hidden keys stay hidden when the history is searched; etcd shows them",
		watch: func(w watchSpec, etcd, expected []string) bool {
			return w.recursive && w.past && len(etcd) > 0 && hiddenBelow(w.key, outlineKey(etcd[0]))
		},
	}, {
		name: "history-ancestor", where: "docs/internals/v2-contract.md §2.4 item 5",
		why: "the removal of an ancestor is found in the history by whole components, and only if the key was there; etcd compares string prefixes",
		watch: func(w watchSpec, etcd, expected []string) bool {
			if !w.past || len(etcd) == 0 {
				return false
			}
			action, key, _ := strings.Cut(etcd[0], " ")
			removal := action == "delete" || action == "compareAndDelete" || action == "expire"
			return removal && key != w.key && strings.HasPrefix(w.key, key)
		},
	}}
}

func outlineKey(outline string) string {
	_, key, _ := strings.Cut(outline, " ")
	return key
}
