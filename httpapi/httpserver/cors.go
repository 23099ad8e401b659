package httpserver

import (
	"net/http"
	"slices"
)

// CORS lists the origins whose browsers may read responses. Origins must match exactly; "*" means
// all, and an empty list none.
type CORS []string

// corsHeaders are the headers that Allow sets.
var corsHeaders = []string{
	"Access-Control-Allow-Methods", "Access-Control-Allow-Origin", "Access-Control-Allow-Headers", "Access-Control-Expose-Headers",
}

// Allow sets the CORS headers in h if r's origin is allowed (docs/internals/v2-contract.md §4.9). It exposes the index
// headers, which a page needs to resume a watch.
func (c CORS) Allow(h http.Header, r *http.Request) {
	if len(c) == 0 {
		return
	}
	origin := r.Header.Get("Origin")
	switch {
	case slices.Contains(c, "*"):
		origin = "*"
	case slices.Contains(c, origin):
		h.Add("Vary", "Origin") // caches must not serve this to another origin
	default:
		return
	}
	h.Set("Access-Control-Allow-Methods", "POST, GET, OPTIONS, PUT, DELETE, PATCH")
	h.Set("Access-Control-Allow-Origin", origin)
	h.Set("Access-Control-Allow-Headers", "accept, content-type, authorization, if-match, if-none-match, last-event-id, x-etcd-index, x-request-id, traceparent, "+
		"grpc-metadata-hasleader, grpc-timeout, idempotency-key")
	h.Set("Access-Control-Expose-Headers", "X-Etcd-Index, X-Etcd-Cluster-Id, X-Raft-Index, X-Raft-Term, ETag, Link, X-Witan-After, "+
		"X-Witan-Unknown, X-Witan-Unknown-Causes, X-Witan-Since, X-Witan-Since-Time, "+
		"X-Request-Id, Retry-After, Content-Disposition, Location, "+
		"X-Witan-Revision, X-Witan-Create-Revision, X-Witan-Mod-Revision, X-Witan-Version, X-Witan-Lease, X-Witan-TTL, X-Witan-No-Quorum, "+
		"X-Witan-Claim, X-Witan-Job, X-Witan-Queue, X-Witan-Tries, X-Witan-Token, X-Witan-Time, X-Witan-Revision-Time")
}

// RemoveCORS deletes the CORS headers from a forwarded response.
func RemoveCORS(h http.Header) {
	for _, name := range corsHeaders {
		h.Del(name)
	}
}

// sameOrigin detects cross-origin writes by Sec-Fetch-Site, or else by Origin and Host.
var sameOrigin http.CrossOriginProtection

// IsForeignWrite reports whether r is a change that a browser sends for a page of
// another origin, and c does not allow that. Browsers add client certificates and
// remembered passwords to such requests by themselves.
func (c CORS) IsForeignWrite(r *http.Request) bool {
	return sameOrigin.Check(r) != nil && !c.AllowsWrite(r)
}

// AllowsWrite reports whether r's origin may make this write. "*" does not allow POST, the only
// write that a browser sends with credentials and without a preflight request.
func (c CORS) AllowsWrite(r *http.Request) bool {
	return slices.Contains(c, r.Header.Get("Origin")) || r.Method != http.MethodPost && slices.Contains(c, "*")
}
