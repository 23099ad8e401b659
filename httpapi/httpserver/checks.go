package httpserver

import (
	"context"
	"net/http"
	"slices"
)

// Checks returns a handler for what supervisors and monitors ask, and nothing
// else: an address for them alone may be open to who must not see the keys.
func Checks(h http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !IsCheck(r.URL.Path) {
			http.Error(w, "only /metrics, /health, /livez, /readyz and /version are served here", http.StatusNotFound)
			return
		}
		h.ServeHTTP(w, r.WithContext(context.WithValue(r.Context(), anyHost{}, true))) // probes come by IP address
	})
}

// IsCheck reports whether a path is one that supervisors and monitors ask for.
func IsCheck(path string) bool {
	return slices.Contains([]string{"/health", "/livez", "/readyz", "/version", "/metrics"}, path)
}
