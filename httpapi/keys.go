package httpapi

import (
	"net/http"
	"slices"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi/longpoll"
	"github.com/witan-kv/witan/httpapi/observe"
	"github.com/witan-kv/witan/store"
)

// handleKeys serves the key space. A fault in the parameters is answered
// whatever the method would do with them (contract §1.1, §1.4).
func (s *Server) handleKeys(w http.ResponseWriter, r *http.Request) {
	w.Header()[headerClusterID] = s.clusterID
	p, err := s.parseParams(r)
	if err != nil {
		s.writeError(w, r, err)
		return
	}
	key := parseKey(r.URL.Path)
	p.classify(w, r)
	switch {
	case r.Method != http.MethodGet && r.Method != http.MethodHead:
		s.write(w, r, key, &p)
	case p.wait && !p.quorum && p.read == readOptions{}:
		s.watch(w, r, key, &p)
	case p.wait && longpoll.IsTrial(w): // it will not be parked, so it comes again
	case p.wait && !p.quorum:
		s.watchWithOptions(w, r, key, &p)
	default:
		s.read(w, r, key, &p)
	}
}

func (s *Server) read(w http.ResponseWriter, r *http.Request, key store.Key, p *params) {
	answer, err := s.get(r, key, p)
	switch {
	case err != nil:
		s.writeError(w, r, err)
	case p.read.raw:
		s.readRaw(w, r, answer)
	case !p.read.count && isNotModified(r, answer.Event.Node):
		writeEmpty(w, http.StatusNotModified, answer)
	case answer.Tree != nil || len(answer.Event.Node.Value) > longValue || p.read != readOptions{}:
		s.list(w, r, answer, &p.read)
	default:
		writeNode(w, answer)
	}
}

// writeNode answers a plain read of a short value.
func writeNode(w http.ResponseWriter, answer cluster.Answer) {
	// A read's event is this answer's alone, so its bytes need not outlive it.
	buf := takeBuffer()
	defer buf.release()
	buf.b = slices.Grow(buf.b, sizeHint(answer.Event.Node))
	buf.b = appendEvent(buf.b, answer.Event)
	writeAnswer(w, http.StatusOK, answer, buf.b)
}

func (s *Server) write(w http.ResponseWriter, r *http.Request, key store.Key, p *params) {
	now := s.config.Now()
	cmd := p.command(r.Method, key, now)
	cmd.Time = now.UnixMilli()
	answer, err := s.backend.Do(r.Context(), cmd, p.seen)
	if err != nil {
		s.writeError(w, r, err)
		return
	}
	event := answer.Event
	var body []byte
	switch {
	case p.noValueOnSuccess && !event.Action.Removes():
		body = []byte(`{"action":"` + event.Action.String() + "\"}\n")
	case p.base64:
		body = appendEventAs(nil, event, true)
	default:
		body = event.Encoded(encodeEvent)
	}
	if len(body) > writeChunk { // it is too late to refuse, but others find less
		share := s.memory.Share()
		share.Force(len(body))
		defer share.Close()
	}
	writeAnswer(w, successStatus(event), answer, body)
}

// classify makes quorum reads and watches count apart from other GETs in the metrics.
func (p *params) classify(w http.ResponseWriter, r *http.Request) {
	switch {
	case r.Method != http.MethodGet:
	case p.quorum:
		observe.SetMethod(w, observe.QuorumGet)
	case p.wait:
		observe.SetMethod(w, observe.Watch)
	}
}

// successStatus returns 201 for what made a node where none was, else 200.
func successStatus(e *store.Event) int {
	if e.Action == store.ActionCreate || e.Action == store.ActionSet && e.Prev == nil {
		return http.StatusCreated
	}
	return http.StatusOK
}
