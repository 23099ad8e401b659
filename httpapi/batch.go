package httpapi

import (
	"fmt"
	"net/http"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi/budget"
	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/store"
)

const defaultMaxBatchBytes = 1 << 20

// batchTooLargeError refuses a batch, or a value in it, that is longer than the server allows.
type batchTooLargeError struct{ answer *store.Error }

func (e *batchTooLargeError) Error() string { return e.answer.Error() }

// handleBatch does several operations at once, all or none.
func (s *Server) handleBatch(w http.ResponseWriter, r *http.Request) {
	w.Header()[headerClusterID] = s.clusterID
	if err := s.serveBatch(w, r); err != nil {
		s.writeError(w, r, err)
	}
}

func (s *Server) serveBatch(w http.ResponseWriter, r *http.Request) error {
	var f form
	f.scan(r.URL.RawQuery)
	base64, seen := f.base64(), f.seen(r.Header)
	if f.err != nil {
		return f.err
	}
	cmd, err := s.batchCommand(httpserver.ReceivedBody(r), base64)
	if err != nil {
		return err
	}
	// The size of the answer is known only when it is too late to refuse. So no
	// batch is begun while answers that are not read use up the memory for clients.
	share := s.memory.Share()
	defer share.Close()
	if !share.Take(writeChunk) {
		return budget.ErrExhausted
	}
	answer, err := s.backend.Do(r.Context(), cmd, seen)
	if err != nil {
		return err
	}
	for _, e := range answer.Batch {
		share.Force(eventSizeHint(e))
	}
	s.writeEventList(w, answer, `"action":"batch",`, len(answer.Batch), func(b []byte, i int) []byte {
		return appendOpenEvent(b, answer.Batch[i], base64)
	})
	return nil
}

// batchCommand is parseBatch within this server's limits.
func (s *Server) batchCommand(body []byte, base64 bool) (store.Command, error) {
	if limit := s.config.MaxBatchBytes; len(body) > limit {
		return store.Command{}, &batchTooLargeError{refusal(store.CodeInvalidForm,
			"the batch is %d bytes, more than --max-batch-bytes %d allows", len(body), limit)}
	}
	cmd, refused := parseBatch(body, base64, s.config.Now())
	if refused != nil {
		return cmd, refused
	}
	for i := range cmd.Batch {
		if err := s.checkSizes(&params{value: cmd.Batch[i].Value, prevValue: cmd.Batch[i].PrevValue}); err != nil {
			return cmd, &batchTooLargeError{refusal(store.CodeInvalidForm, "%v", err).AtOp(i)}
		}
	}
	return cmd, nil
}

// appendOpenEvent appends an event without the brace that ends it.
func appendOpenEvent(b []byte, e *store.Event, base64 bool) []byte {
	b = appendEventAs(b, e, base64)
	return b[:len(b)-len("}\n")]
}

// writeEventList answers with an object of the given fields, the index and n events.
// open appends event i as appendOpenEvent does. A long answer is sent as it is encoded.
func (s *Server) writeEventList(w http.ResponseWriter, a cluster.Answer, fields string, n int, open func(b []byte, i int) []byte) {
	buf, share := takeBuffer(), s.memory.Share()
	defer buf.release()
	defer share.Close()
	buf.b = fmt.Appendf(buf.b, `{%s"index":%d,"events":[`, fields, a.Index)
	startAnswer(w.Header(), a, -1)
	for i := range n {
		if i > 0 {
			buf.b = append(buf.b, ',')
		}
		if buf.b = append(open(buf.b, i), '}'); len(buf.b) > writeChunk {
			share.Force(cap(buf.b) - share.Held())
			writeBody(w, buf.b)
			buf.b = buf.b[:0]
		}
	}
	buf.b = append(buf.b, "]}\n"...)
	if share.Held() == 0 { // nothing is sent yet
		writeAnswer(w, http.StatusOK, a, buf.b)
		return
	}
	writeBody(w, buf.b)
}
