package gateway

import (
	"bytes"
	"net/http"

	"github.com/witan-kv/witan/httpapi/internal/budget"
)

// wholeCallMiB bounds the response to a call that is passed on as one chunk. A chunk is written under one
// deadline, so such a response gets a write timeout for each MiB of this bound.
const wholeCallMiB = 4

// lineWriter sends each line of a response as one chunk, as a member does with the messages of etcd's
// JSON. Some clients parse a chunk as a message (docs/internals/v3-contract.md §10).
type lineWriter struct {
	http.ResponseWriter
	line  []byte // the start of the next one
	share budget.Share

	longest int // line that is held back; the budget does not limit its only user
}

func (w *lineWriter) Write(p []byte) (int, error) {
	for part := range bytes.Lines(p) {
		if part[len(part)-1] != '\n' && len(w.line) < w.longest && w.share.Take(len(part)) { // without memory a line goes in pieces
			w.line = append(w.line, part...)
		} else if err := w.send(part); err != nil {
			return 0, err
		}
	}
	return len(p), nil
}

// send sends what has been held back, and end.
func (w *lineWriter) send(end []byte) error {
	if w.line != nil {
		end, w.line = append(w.line, end...), nil
		defer w.share.Close()
	}
	if _, err := w.ResponseWriter.Write(end); err != nil {
		return err
	}
	return http.NewResponseController(w.ResponseWriter).Flush()
}

// close sends the rest of a response that does not end with a newline.
func (w *lineWriter) close() {
	if w.line != nil {
		_ = w.send(nil) // fails only if the client is gone
	}
}

// Unwrap lets http.ResponseController flush and hijack.
func (w *lineWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }
