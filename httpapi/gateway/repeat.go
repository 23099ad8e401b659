package gateway

import (
	"crypto/rand"
	"net/http"
	"strings"

	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/internal/service"
)

// This file says which requests of HTTP/1 go to another member after the first may have acted on them.

// idempotent has the method of each route's write that has the same effect and response when it is sent twice.
// No DELETE does: the second gets 404. A second undo lists only the changes that were left to make.
var idempotent = map[string]string{
	route.Locks + "/{name}/{id}":                      http.MethodPut,
	route.Elections + "/{name}/{id}":                  http.MethodPut,
	route.Queues + "/{name}/claims/{id}":              http.MethodPut,
	route.Queues + "/{name}/batch/renew":              http.MethodPost,
	route.Topics + "/{name}/subscribers/{subscriber}": http.MethodPut, // a position only moves forward
	route.Forget + "/*":                               http.MethodPost,
	route.Undo:                                        http.MethodPost,
	route.Undo + "/*":                                 http.MethodPost,
	route.V3Undo:                                      http.MethodPost,
	route.Instance:                                    http.MethodPut,
	route.InstanceDown:                                http.MethodPut,
	route.Drain:                                       http.MethodPut,
	"/v3/lease/keepalive":                             http.MethodPost,
}

// harmless reports whether a second copy of r changes nothing more than the first.
func harmless(r *http.Request) bool {
	return route.Repeatable(r) || idempotent[route.Of(r).Pattern] == r.Method
}

// waitsFromNow reports whether r is a long poll whose start only its member knows. A second copy would start
// later, and skip what has happened in between. Streams and the plain watches of /v2/keys tell their start at once.
func waitsFromNow(r *http.Request) bool {
	if r.Method != http.MethodGet || !httpserver.BoolParameter(r, "wait") {
		return false
	}
	query := func(name string) string {
		value, _ := httpserver.Parameter(r.URL.RawQuery, name)
		return value
	}
	switch rt := route.Of(r); {
	case rt.Pattern == "/v2/events":
		return query("since") == "" && strings.Trim(query("waitIndex"), "0") == ""
	case rt.Label == route.Services:
		_, afterView := service.SplitView(query("view"))
		return afterView == 0 && strings.Trim(query("waitIndex"), "0") == ""
	case httpserver.AcceptsEventStream(r):
		return false
	case rt.Pattern == route.Keys:
		plain := query("maxStale") == "" && query("timeout") == ""
		return !plain && !httpserver.BoolParameter(r, "stream") && strings.Trim(query("waitIndex"), "0") == ""
	case rt.Label == route.Topics:
		return query("after") == "now"
	case rt.Label == route.Elections:
		return query("token") == ""
	default:
		return rt.Pattern == route.V3Keys && query("revision") == ""
	}
}

// declined reports whether a member has rejected req without acting on it, and asks for a retry. It does so while
// it starts, stops or is overloaded. A rejection with an index comes after a read, so a wait may have begun.
func declined(req *http.Request, resp *http.Response) bool {
	if resp.Header.Get("Retry-After") == "" || resp.StatusCode != http.StatusServiceUnavailable && !isEventStream(resp) {
		return false
	}
	return !waitsFromNow(req) || strings.Trim(resp.Header.Get(reply.HeaderIndex), "0") == ""
}

// keyParticipant gives a request to a barrier an idempotency key, unless it has one. If its member dies, the others
// may pass on its account, and only a repeat with the key can follow them.
func keyParticipant(r *http.Request) {
	if r.Method == http.MethodPost && r.Header[route.HeaderIdempotencyKey] == nil && route.Of(r).Label == route.Barriers {
		r.Header.Set(route.HeaderIdempotencyKey, rand.Text())
	}
}
