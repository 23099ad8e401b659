package v2api

import (
	"fmt"
	"net/http"

	"github.com/witan-kv/witan/httpapi/audit"
	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/access"
	"github.com/witan-kv/witan/httpapi/internal/clientconn"
	"github.com/witan-kv/witan/httpapi/internal/queryvalue"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/internal/apierror"
	"github.com/witan-kv/witan/store"
)

// handleForget ends the earlier values of a key. Its route admits only root.
func (s *Server) handleForget(w http.ResponseWriter, r *http.Request) {
	w.Header()[reply.HeaderClusterID] = s.config.ClusterID
	if err := s.serveForget(w, r); err != nil {
		s.writeError(w, r, err)
	}
}

func (s *Server) serveForget(w http.ResponseWriter, r *http.Request) error {
	q := queryvalue.NewStrict(r.URL.RawQuery)
	cmd := store.Command{Op: store.OpForget, Key: store.ParseKey(route.Rest(r)), Recursive: q.Bool("recursive")}
	record, change := access.RecordOf(r.Context()), audit.Change{Op: "forget"}
	if cmd.Recursive {
		change.Op = "forgetRecursive"
	}
	record.SetKey(cmd.Key)
	record.SetChange(&change)
	if err := q.Err(); err != nil {
		return reply.NewV2Error(apierror.V2InvalidField, err.Error())
	}
	if len(httpserver.ReceivedBody(r)) > 0 {
		return reply.NewV2Error(apierror.V2InvalidForm, `this route takes no body; put "recursive" into the query`)
	}
	defer clientconn.CancelOnDisconnect(r)()
	result, err := s.backend.Do(r.Context(), cmd, 0)
	if err != nil {
		return err
	}
	writeResponse(w, r, http.StatusOK, result, fmt.Appendf(nil, `{"index":%d}`+"\n", result.Index))
	return nil
}
