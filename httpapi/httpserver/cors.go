package httpserver

import (
	"net/http"
	"slices"
)

// CORS lists the origins whose browsers may read answers, compared letter by
// letter; "*" means all. Empty means none.
type CORS []string

// corsHeaders are what Allow may set.
var corsHeaders = []string{
	"Access-Control-Allow-Methods", "Access-Control-Allow-Origin", "Access-Control-Allow-Headers", "Access-Control-Expose-Headers",
}

// Allow puts the CORS headers on an answer to r, if its origin is allowed to
// read it (contract §4.9). The indexes are exposed, or a page could not go on
// watching from where it was.
func (c CORS) Allow(h http.Header, r *http.Request) {
	if len(c) == 0 {
		return
	}
	origin := r.Header.Get("Origin")
	switch {
	case slices.Contains(c, "*"):
		origin = "*"
	case slices.Contains(c, origin):
		h.Add("Vary", "Origin") // the answer is not for a cache to show to another origin
	default:
		return
	}
	h.Set("Access-Control-Allow-Methods", "POST, GET, OPTIONS, PUT, DELETE")
	h.Set("Access-Control-Allow-Origin", origin)
	h.Set("Access-Control-Allow-Headers", "accept, content-type, authorization, if-match, if-none-match, last-event-id")
	h.Set("Access-Control-Expose-Headers", "X-Etcd-Index, X-Etcd-Cluster-Id, X-Raft-Index, X-Raft-Term, ETag, Link, X-Witan-After")
}

// RemoveCORS takes the headers that Allow sets from somebody else's answer.
func RemoveCORS(h http.Header) {
	for _, name := range corsHeaders {
		h.Del(name)
	}
}

// sameOrigin judges by Sec-Fetch-Site, or else by Origin and Host.
var sameOrigin http.CrossOriginProtection

// IsForeignWrite reports whether r is a change that a browser sends for a page of
// another origin, and c does not allow that. Browsers add client certificates and
// remembered passwords to such requests by themselves.
func (c CORS) IsForeignWrite(r *http.Request) bool {
	return sameOrigin.Check(r) != nil && !c.AllowsWrite(r)
}

// AllowsWrite reports whether the origin of r may make this change. "*" does not
// allow POST, the one change that a browser sends with credentials and without
// asking first.
func (c CORS) AllowsWrite(r *http.Request) bool {
	return slices.Contains(c, r.Header.Get("Origin")) || r.Method != http.MethodPost && slices.Contains(c, "*")
}
