package clientconn

import (
	"net/http"
	"time"
)

// FullDuplex passes a request whose body has no length to open, which may respond while the client is
// still sending. Any other request goes to whole.
//
// The connection ends with such a request, and what is left of the body is not read: it may never end,
// and must not be taken for the next request.
func FullDuplex(open, whole http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.ContentLength >= 0 {
			whole.ServeHTTP(w, r)
			return
		}
		// Both calls fail only without a connection.
		client := http.NewResponseController(w)
		_ = client.EnableFullDuplex()
		defer func() { _ = client.SetReadDeadline(time.Unix(1, 0)) }()
		w.Header().Set("Connection", "close")
		open.ServeHTTP(w, r)
	})
}
