package admin

import (
	"net/http"
	"net/http/pprof" // it also registers on http.DefaultServeMux, which is never served

	"github.com/witan-kv/witan/httpapi/internal/route"
)

// handleProfile serves /debug/pprof/ for `go tool pprof`. The command line is
// left out because it may hold secrets.
func handleProfile(w http.ResponseWriter, r *http.Request) {
	switch name := route.Rest(r); name {
	case "":
		pprof.Index(w, r)
	case "profile":
		pprof.Profile(w, r)
	case "trace":
		pprof.Trace(w, r)
	default:
		pprof.Handler(name).ServeHTTP(w, r)
	}
}
