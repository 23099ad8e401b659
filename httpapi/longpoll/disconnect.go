package longpoll

import (
	"net/http"
	"time"

	"github.com/witan-kv/witan/httpapi/httpserver"
)

// OnDisconnect calls cancel when the client of r leaves, or at the latest in stop.
// A handler that waits long without parking needs it: on the connections of
// Listener, r's context does not end with the client (see replay). The handler
// must have read the body, and calls stop once before it returns.
func OnDisconnect(r *http.Request, cancel func()) (stop func()) {
	bc := bufferedConnOf(httpserver.ConnOf(r))
	if bc == nil || !bc.readAhead.TryLock() {
		return cancel // net/http reads ahead itself
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		defer cancel()
		for buf := make([]byte, 256); len(bc.buffered) <= maxPipelined; {
			n, err := bc.readSocket(buf)
			if bc.buffered = append(bc.buffered, buf[:n]...); err != nil {
				return
			}
		}
	}()
	return func() {
		_ = bc.SetReadDeadline(time.Unix(1, 0)) // fails only if the read does
		<-done
		_ = bc.SetReadDeadline(time.Time{})
		bc.readAhead.Unlock()
	}
}
