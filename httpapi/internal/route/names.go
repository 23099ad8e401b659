package route

import (
	"net/http"
	"net/url"
	"slices"
	"strings"
)

// The collections whose paths have names that clients choose.
const (
	Locks     = "/v2/locks"
	Elections = "/v2/elections"
	Barriers  = "/v2/barriers"
	Queues    = "/v2/queues"
	Topics    = "/v2/topics"
)

// HeaderIdempotencyKey makes a POST below one of those collections, and some DELETEs of queues, take effect once.
const HeaderIdempotencyKey = "Idempotency-Key"

// named lists the collections below which a path is routed as it was sent: neither cleaned nor decoded.
// So a name such as "..", or one with an encoded slash, reaches its handler and no other route.
var named = []string{Locks + "/", Elections + "/", Barriers + "/", Queues + "/", Topics + "/", Services + "/", Drains + "/"}

// hasNames reports whether a path is below a collection of named, and returns it with one leading slash.
func hasNames(path string) (string, bool) {
	for strings.HasPrefix(path, "//") {
		path = path[1:]
	}
	return path, slices.ContainsFunc(named, func(prefix string) bool { return strings.HasPrefix(path, prefix) })
}

// routedPath returns the path that is matched against the patterns, and whether it is still encoded.
func routedPath(r *http.Request) (path string, encoded bool) {
	if path = Path(r.URL.Path); path == Keys || r.URL.RawPath == "" { // without RawPath no slash was encoded
		return path, false
	}
	if _, ok := hasNames(r.URL.Path); ok {
		path, _ = hasNames(r.URL.EscapedPath())
		return path, true
	}
	return path, false
}

// Names returns the decoded parts of r's path that stand at the parameters of its route's pattern, such as {name}.
func Names(r *http.Request) (names []string) {
	path, encoded := routedPath(r)
	for part := range strings.SplitSeq(Of(r).Pattern, "/") {
		var name string
		if name, path, _ = strings.Cut(path, "/"); !strings.HasPrefix(part, "{") {
			continue
		}
		if encoded {
			name, _ = url.PathUnescape(name) // net/url has checked it
		}
		names = append(names, name)
	}
	return names
}

// Repeatable reports whether r may be sent again when its outcome is unknown.
func Repeatable(r *http.Request) bool {
	return OnlyReads(r) || (r.Method == http.MethodPost || r.Method == http.MethodDelete) && Of(r).Once && r.Header.Get(HeaderIdempotencyKey) != ""
}

// useRoutes returns the rows of locks, elections, barriers, queues and topics. The last row of each
// explains a path that matches no other.
func useRoutes() (rows []*Route) {
	add := func(collection, rest, methods string, waits Waits) *Route {
		rows = append(rows, &Route{
			Pattern: collection + rest, Methods: methods, Read: ByKey, Write: ByKey, Label: collection, Waits: waits,
			Once: strings.Contains(methods, http.MethodPost),
		})
		return rows[len(rows)-1]
	}
	add(Locks, "", "GET", Never)
	add(Locks, "/{name}", "GET,POST", OnRequest)
	add(Locks, "/{name}/{id}", "GET,PUT,DELETE", Never)
	add(Elections, "", "GET", Never)
	add(Elections, "/{name}", "GET,POST", OrStreams)
	add(Elections, "/{name}/{id}", "GET,PUT,DELETE", Never)
	add(Barriers, "/{name}", "POST", Always)
	add(Queues, "", "GET", Never)
	add(Queues, "/{name}", "GET,DELETE", Never).Once = true
	add(Queues, "/{name}/jobs", "GET,POST", Never)
	add(Queues, "/{name}/jobs/{id}", "GET,DELETE", Never).Once = true
	add(Queues, "/{name}/batch/jobs", "POST", Never)
	add(Queues, "/{name}/batch/claims", "POST", OnRequest)
	add(Queues, "/{name}/batch/renew", "POST", Never)
	add(Queues, "/{name}/batch/finish", "POST", Never)
	add(Queues, "/{name}/claims", "POST", OnRequest)
	add(Queues, "/{name}/claims/{id}", "GET,PUT,DELETE", Never).Once = true
	add(Queues, "/{name}/failed", "GET", Never)
	add(Queues, "/{name}/failed/{id}", "DELETE", Never)
	add(Queues, "/{name}/failed/{id}/retry", "POST", Never)
	add(Topics, "", "GET", Never)
	add(Topics, "/{name}", "GET", Never)
	add(Topics, "/{name}/messages", "GET,POST", OrStreams)
	add(Topics, "/{name}/subscribers/{subscriber}", "GET,PUT,DELETE", Never)
	for _, collection := range []string{Locks, Elections, Barriers, Queues, Topics} {
		add(collection, "/*", "", Never)
	}
	return rows
}
