package route

import (
	"net/http"
	"strings"
	"sync"

	"github.com/go-chi/chi/v5"
)

// router finds the routes of one protocol. It uses chi's tree but not its ServeHTTP, which copies
// every request.
type router struct {
	tree      *chi.Mux
	byPattern map[string]*Route // "" is the route of requests that match no pattern
}

func newRouter(p Protocol) router {
	r := router{chi.NewRouter(), byPattern(p)}
	for pattern := range r.byPattern {
		if pattern != "" {
			r.tree.Get(pattern, http.NotFound) // only the pattern is used
		}
	}
	return r
}

func byPattern(p Protocol) map[string]*Route {
	routes := map[string]*Route{}
	for _, rt := range Table {
		if rt.Protocol == p {
			routes[rt.Pattern] = rt
		}
	}
	return routes
}

var (
	http1 = newRouter(HTTP1)
	calls = byPattern(GRPC)
	keys  = http1.byPattern[Keys]

	searches = sync.Pool{New: func() any { return chi.NewRouteContext() }}
)

func (r router) find(path string) *Route {
	search := searches.Get().(*chi.Context)
	defer searches.Put(search)
	search.Reset()
	return r.byPattern[r.tree.Find(search, http.MethodGet, path)]
}

// Of returns the route of r, whatever its method. It is never nil, and never a route of gRPC: see OfCall.
// For a key it only compares a prefix, so every step of a chain can afford to ask.
func Of(r *http.Request) *Route {
	if path, _ := routedPath(r); path != Keys {
		return http1.find(path)
	}
	return keys
}

// OfCall returns the route of a gRPC method, such as "/etcdserverpb.KV/Range". It is never nil.
func OfCall(method string) *Route {
	if rt := calls[method]; rt != nil {
		return rt
	}
	return otherCall
}

// Named returns the route of HTTP/1 that has exactly this pattern, or NotFound.
func Named(pattern string) *Route {
	if rt := http1.byPattern[pattern]; rt != nil {
		return rt
	}
	return NotFound
}

// Rest returns the part of r's path that the final "*" of its route stands for.
func Rest(r *http.Request) string {
	return strings.TrimPrefix(Path(r.URL.Path), strings.TrimSuffix(Of(r).Pattern, "*"))
}

// LabelOf returns the label of r. An unknown path below a label has that label. The labels are a
// fixed set, so that clients cannot create series.
func LabelOf(r *http.Request) string {
	rt := Of(r)
	if rt.Label != "" {
		return rt.Label
	}
	if rt == NotFound {
		for _, rt := range Table {
			if rest, ok := strings.CutPrefix(r.URL.Path, rt.Label); ok && rt.Label != "" && (rest == "" || rest[0] == '/') {
				return rt.Label
			}
		}
	}
	return Other
}

// Handlers binds handlers to routes, by pattern.
type Handlers map[string]http.HandlerFunc
