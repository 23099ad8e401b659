package gateway

import (
	"net/http"

	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/api/console"
	"github.com/witan-kv/witan/httpapi/internal/route"
)

// isForConsole reports whether r asks for a file of the console, or is a browser that opens /. The gateway
// serves these itself: its own flag decides, and the page can say that no member responds.
func isForConsole(r *http.Request) bool {
	return route.Of(r).Console || r.URL.Path == "/" && route.Of(r).Allows(r.Method) && httpserver.Accepts(r, "text/html")
}

// serveConsole handles the requests of isForConsole.
func (g *Gateway) serveConsole(w http.ResponseWriter, r *http.Request) {
	switch pattern := route.Of(r).Pattern; {
	case pattern == "/":
		console.Welcome(w, !g.config.NoConsole)
	case g.config.NoConsole:
		http.NotFound(w, r)
	default:
		httpserver.Allow(http.MethodGet)(console.Handlers()[pattern]).ServeHTTP(w, r)
	}
}
