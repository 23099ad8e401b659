package v2api

import (
	"net/http"

	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/budget"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/transport/clientconn"
	"github.com/witan-kv/witan/internal/apierror"
	"github.com/witan-kv/witan/store"
)

// handleBatch serves POST /v2/batch, which applies several operations atomically.
func (s *Server) handleBatch(w http.ResponseWriter, r *http.Request) {
	w.Header()[reply.HeaderClusterID] = s.config.ClusterID
	if err := s.serveBatch(w, r); err != nil {
		s.writeError(w, r, err)
	}
}

func (s *Server) serveBatch(w http.ResponseWriter, r *http.Request) error {
	var f form
	f.scan(r.URL.RawQuery)
	base64, seen := f.base64(), f.seen(r.Header)
	for _, p := range []param{paramValue, paramTTL, paramDir, paramRecursive, paramRefresh, paramPrevValue, paramPrevIndex, paramPrevExist} {
		if f.given[p] {
			f.fail(apierror.V2InvalidField, p.quoted()+" is not read from the query of a batch: put it into the operations")
		}
	}
	if f.err != nil {
		return f.err
	}
	cmd, err := s.batchCommand(httpserver.ReceivedBody(r), base64)
	if err != nil {
		return err
	}
	// The size of the response is known only after the batch is applied, when it is too late to
	// reject. So wait now if the memory budget is already exhausted.
	share := s.config.Memory.ShareBeside(httpserver.BodyMemory(r))
	defer share.Close()
	defer clientconn.CancelOnDisconnect(r)()
	if !share.Take(reply.Chunk) { // this can use the part that reads leave free
		if err := share.AwaitFor(r.Context(), reply.Chunk, budget.Unbounded); err != nil {
			return err
		}
	}
	result, err := s.backend.Do(writeContext(r), cmd, seen)
	if err != nil {
		return err
	}
	for _, e := range result.Batch {
		share.Force(eventSizeHint(e))
	}
	s.writeEventList(w, r, result, `"action":"batch",`, len(result.Batch), func(b []byte, i int) []byte {
		return appendOpenEvent(b, result.Batch[i], base64)
	})
	return nil
}

// batchCommand parses a batch and checks it against the configured size limits.
func (s *Server) batchCommand(body []byte, base64 bool) (store.Command, error) {
	if limit := s.config.MaxBatchBytes; len(body) > limit {
		return store.Command{}, tooLarge("the batch is %d bytes, more than --max-batch-bytes %d allows", len(body), limit)
	}
	cmd, rejected := parseBatch(body, base64, s.config.Now())
	if rejected != nil {
		return cmd, rejected
	}
	for i := range cmd.Batch {
		if rejected := s.checkSizes(cmd.Batch[i].Value, cmd.Batch[i].PrevValue); rejected != nil {
			return cmd, rejected.AtOp(i)
		}
	}
	return cmd, nil
}
