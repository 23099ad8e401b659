package access

import (
	"net/http"
	"strings"
)

// Challenge returns a handler that adds WWW-Authenticate to a 401 of next, because wget, urllib and Java send a
// password only after that. Without a cluster key it is next itself, as in etcd. Two kinds of request get no challenge:
//
//   - A browser's. It would open a dialog, remember the password, and add it to the requests of foreign pages.
//   - One with credentials. 401 also means a missing permission in v2, and Java would repeat the request 20 times.
func (g *Guard) Challenge(next http.Handler) http.Handler {
	if !g.config.ClusterKey {
		return next
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") == "" && !isFromBrowser(r) {
			w = challenger{w}
		}
		next.ServeHTTP(w, r)
	})
}

// isFromBrowser looks for headers that a page cannot remove. Sec-Fetch-Dest is missing without TLS, and for WebSockets.
// The user agent alone does not tell: PowerShell calls itself Mozilla too, and waits for a challenge.
func isFromBrowser(r *http.Request) bool {
	h := r.Header
	return h["Sec-Fetch-Dest"] != nil || h["Sec-Fetch-Site"] != nil || h["Origin"] != nil ||
		h["Accept-Language"] != nil && strings.HasPrefix(r.UserAgent(), "Mozilla/")
}

type challenger struct{ http.ResponseWriter }

func (c challenger) WriteHeader(status int) {
	if status == http.StatusUnauthorized {
		c.Header().Set("WWW-Authenticate", `Basic realm="witan", charset="UTF-8"`)
	}
	c.ResponseWriter.WriteHeader(status)
}

// Unwrap lets http.ResponseController and package longpoll reach the connection.
func (c challenger) Unwrap() http.ResponseWriter { return c.ResponseWriter }
