package gateway

import (
	"net/http"
	"time"
)

// clientWriter gives the client some time for each piece of an answer.
type clientWriter struct {
	http.ResponseWriter
	timeout time.Duration
}

func (w clientWriter) Write(p []byte) (int, error) {
	_ = http.NewResponseController(w.ResponseWriter).SetWriteDeadline(time.Now().Add(w.timeout)) // a writer without a connection has none
	return w.ResponseWriter.Write(p)
}

// Unwrap lets http.ResponseController flush.
func (w clientWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }
