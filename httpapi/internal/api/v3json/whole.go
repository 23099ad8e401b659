package v3json

import (
	"net/http"

	"github.com/witan-kv/witan/httpapi/internal/api/v3http"
	"github.com/witan-kv/witan/httpapi/internal/budget"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/transport/clientconn"
)

// wholeWriter sends the response to a call as etcd does: in one Write and without a Content-Length. net/http adds
// the length to a response of up to 2 KiB, and makes one chunk of a longer response.
//
// Perl's Net::Etcd depends on that. It takes the first chunk for the whole response, and then reports success and
// no keys. A Content-Length is no cure, because it then takes the first read from the socket.
//
// Other clients do not care, so the writer neither waits for memory nor fails for lack of it. When the
// budget has nothing to spare, the writer sends what it has, and passes the rest on as it comes.
type wholeWriter struct {
	w       http.ResponseWriter
	memory  *budget.Budget
	share   budget.Share // holds cap(text)
	text    []byte
	inParts bool
}

// takeSpare adds n bytes to share if half of the budget then stays free, for the requests that cannot do without.
func takeSpare(memory *budget.Budget, share *budget.Share, n int) bool {
	half := memory.Limit() / 2
	if memory.Used()+int64(n) > half || !share.Take(n) {
		return false
	}
	if memory.Used() > half { // another request has taken memory meanwhile
		share.Return(n)
		return false
	}
	return true
}

// begin returns the buffer for the response, whose text will have about size bytes. 0 means unknown.
func (w *wholeWriter) begin(size int) *v3http.Buffer {
	w.w.Header()[reply.HeaderContentType] = reply.JSONType
	w.grow(size)
	return v3http.NewBufferTo(w)
}

// grow makes room for n more bytes of text, or else sets inParts.
func (w *wholeWriter) grow(n int) {
	if w.inParts || len(w.text)+n <= cap(w.text) {
		return
	}
	size := len(w.text) + max(n, len(w.text)/2)
	if w.inParts = !takeSpare(w.memory, &w.share, size-cap(w.text)); !w.inParts {
		w.text = append(make([]byte, 0, size), w.text...)
	}
}

func (w *wholeWriter) Write(p []byte) (int, error) {
	if w.grow(len(p)); !w.inParts {
		w.text = append(w.text, p...)
		return len(p), nil
	}
	if err := w.flush(); err != nil {
		return 0, err
	}
	return w.w.Write(p)
}

// flush sends the text, and returns its memory. The connection gives each part of a long write its own timeout.
func (w *wholeWriter) flush() error {
	_, err := w.w.Write(w.text)
	w.text = nil
	w.share.Close()
	return err
}

// finish ends the response to r with what b still has, and releases b. A write fails only if the client is gone.
func (w *wholeWriter) finish(r *http.Request, b *v3http.Buffer) {
	defer b.Release()
	if w.text == nil && !w.inParts { // a short response needs no copy
		clientconn.ExpectBody(r, len(b.B))
		_, _ = w.w.Write(b.B)
	} else if b.Send() == nil {
		_ = w.flush()
	}
}
