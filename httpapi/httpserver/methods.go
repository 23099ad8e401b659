package httpserver

import (
	"net/http"
	"slices"
	"strings"
)

// Allow returns middleware that admits the given methods, and HEAD if GET is among them. Other
// methods get 405. Its Allow header lists methods exactly as given, so that it can match etcd's
// (docs/internals/v2-contract.md §1.1).
func Allow(methods ...string) func(http.Handler) http.Handler {
	allowed := []string{strings.Join(methods, ",")}
	if slices.Contains(methods, http.MethodGet) {
		methods = append(slices.Clone(methods), http.MethodHead)
	}
	return func(next http.Handler) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if !slices.Contains(methods, r.Method) {
				w.Header()["Allow"] = allowed
				http.Error(w, "Method Not Allowed", http.StatusMethodNotAllowed)
				return
			}
			next.ServeHTTP(w, r)
		})
	}
}
