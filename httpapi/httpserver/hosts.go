package httpserver

import (
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/internal/apierror"
)

// Hosts lists host names. No names, or "*" among them, means all.
type Hosts []string

// anyHost is a context key that exempts a request from Hosts.Allow.
type anyHost struct{}

// Allow rejects plain HTTP requests for other hosts, which defeats DNS rebinding
// (docs/internals/v2-contract.md §4.9). Over TLS the certificate does that.
func (hosts Hosts) Allow(next http.Handler) http.Handler {
	if len(hosts) == 0 || slices.Contains(hosts, "*") {
		return next
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		host := (&url.URL{Host: r.Host}).Hostname()
		listed := slices.ContainsFunc(hosts, func(h string) bool { return strings.EqualFold(h, host) })
		if listed || r.TLS != nil || r.Context().Value(anyHost{}) != nil {
			next.ServeHTTP(w, r)
			return
		}
		w.Header().Set("Connection", "close") // the body is not read
		reply.Reject(w, r, apierror.Newf(apierror.WrongHost,
			"the host %.255q is not in --host-whitelist; use a name that is, add this one, or connect with TLS", host))
	})
}
