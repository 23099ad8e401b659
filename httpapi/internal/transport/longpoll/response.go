package longpoll

import (
	"cmp"
	"errors"
	"net/http"
	"runtime/debug"
	"strconv"
	"time"

	"github.com/witan-kv/witan/internal/sampling"
	"github.com/witan-kv/witan/watch"
)

// responseWriter is the http.ResponseWriter of a request that the pool serves itself. The handler
// either parks it, or responds. The response is kept in memory until the handler returns, unless it is
// long and has a Content-Length: thousands of clients may receive the same body at once.
type responseWriter struct {
	conn    *conn
	header  http.Header
	status  int // 0 means 200
	body    []byte
	parked  bool
	begun   bool  // the header has been sent
	written int   // bytes of the body
	err     error // of the first write that failed
}

// maxBufferedBytes is the longest body of a known length that a responseWriter keeps.
const maxBufferedBytes = 512

func (w *responseWriter) Header() http.Header { return w.header }

func (w *responseWriter) WriteHeader(status int) { w.status = cmp.Or(w.status, status) }

func (w *responseWriter) Write(p []byte) (int, error) {
	w.written += len(p)
	if w.written > maxBufferedBytes && w.header["Content-Length"] != nil {
		w.flush(p)
		return len(p), w.err
	}
	w.body = append(w.body, p...)
	return len(p), nil
}

// responseWriterOf unwraps w to its responseWriter, or returns nil.
func responseWriterOf(w http.ResponseWriter) *responseWriter {
	for {
		switch t := w.(type) {
		case *responseWriter:
			return t
		case interface{ Unwrap() http.ResponseWriter }:
			w = t.Unwrap()
		default:
			return nil
		}
	}
}

// head returns the status line and the headers, without the empty line that ends them.
func (w *responseWriter) head(status int) *buffer {
	b := takeBuffer()
	b.b = strconv.AppendInt(append(b.b, "HTTP/1.1 "...), int64(status), 10)
	b.b = append(append(append(b.b, ' '), http.StatusText(status)...), lineEnd...)
	_ = w.header.Write(b) // a buffer never fails
	if _, ok := w.header["Date"]; !ok {
		b.b = append(b.b, "Date: "...)
		b.b = time.Now().UTC().AppendFormat(b.b, http.TimeFormat)
		b.b = append(b.b, lineEnd...)
	}
	return b
}

// park sends the response header and starts the watch.
func (w *responseWriter) park(watcher *watch.Watcher, sampled *sampling.Watch, stream bool) {
	w.parked = true
	head := w.head(http.StatusOK)
	head.b = append(head.b, "Transfer-Encoding: chunked\r\n\r\n"...)
	_ = w.conn.net.SetReadDeadline(time.Time{}) // a watch has no time limit
	w.conn.park(head, watcher, sampled, stream)
}

// finish sends the response unless it was parked. As in net/http, a panic of the handler closes the
// connection. It must be deferred.
func (w *responseWriter) finish() {
	cause := recover()
	if err, _ := cause.(error); cause != nil && !errors.Is(err, http.ErrAbortHandler) {
		w.conn.pool.config.Logger.Error().Interface("panic", cause).Bytes("stack", debug.Stack()).Msg("a watch panicked")
	}
	switch {
	case w.parked:
	case cause == nil && w.send() == nil && w.header.Get("Connection") != "close":
		w.conn.awaitRequest()
	default:
		w.conn.close()
	}
}

// send completes the response. It may block: the pool starts another worker meanwhile.
func (w *responseWriter) send() error {
	if !w.begun {
		w.header.Set("Content-Length", strconv.Itoa(len(w.body)))
		w.flush(nil)
	}
	if w.err != nil {
		return w.err
	}
	return w.conn.net.SetWriteDeadline(time.Time{})
}

// flush writes what has been buffered, and then more.
func (w *responseWriter) flush(more []byte) {
	if !w.begun {
		w.begun = true
		b := w.head(cmp.Or(w.status, http.StatusOK))
		b.b = append(append(b.b, lineEnd...), w.body...)
		if len(more) <= maxCopiedBytes {
			b.b = append(b.b, more...)
			more = nil
		}
		w.write(b.b)
		b.release()
	}
	w.write(more)
}

func (w *responseWriter) write(p []byte) {
	if w.err != nil || len(p) == 0 {
		return
	}
	_ = w.conn.net.SetWriteDeadline(time.Now().Add(w.conn.pool.config.WriteTimeout)) // on a broken connection the write fails too
	_, w.err = w.conn.net.Write(p)
}
