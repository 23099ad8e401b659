package httpserver

import (
	"net/http"
	"slices"
)

// Checks returns a handler for what supervisors and monitors ask, and nothing
// else: an address for them alone may be open to who must not see the keys.
func Checks(h http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !isCheck(r.URL.Path) {
			http.Error(w, "only /health, /livez, /readyz and /version are served here", http.StatusNotFound)
			return
		}
		h.ServeHTTP(w, r)
	})
}

func isCheck(path string) bool {
	return slices.Contains([]string{"/health", "/livez", "/readyz", "/version", "/metrics"}, path)
}
