package v2api

import (
	"errors"
	"net/http"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi/internal/api/undoapi"
	"github.com/witan-kv/witan/httpapi/internal/auth/access"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/rest"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/httpapi/internal/transport/clientconn"
	"github.com/witan-kv/witan/internal/apierror"
	"github.com/witan-kv/witan/internal/undo"
	"github.com/witan-kv/witan/store"
)

// handleUndo reverts changes at and below a key.
func (s *Server) handleUndo(w http.ResponseWriter, r *http.Request) {
	w.Header()[reply.HeaderClusterID] = s.config.ClusterID
	if err := s.serveUndo(w, r); err != nil {
		s.writeError(w, r, err)
	}
}

func (s *Server) serveUndo(w http.ResponseWriter, r *http.Request) error {
	root := store.ParseKey(route.Rest(r))
	p, err := undoapi.Parse(r, rest.NewStrictQuery(r.URL.RawQuery), undo.V2, root.String())
	record := access.RecordOf(r.Context())
	record.SetKey(root)
	record.SetChange(p.Audit())
	if err != nil {
		return reply.NewV2Error(apierror.V2InvalidField, err.Error())
	}
	defer clientconn.CancelOnDisconnect(r)()
	grant, err := s.config.Guard.CallerOf(r.Context()).Grant(r.Context())
	if err != nil {
		return err
	}
	keys := &undoKeys{Server: s, grant: grant, maxSteps: unlimitedSteps}
	p.MayRead = keys.mayRead
	run := undoapi.NewRun(p, keys, s.config.Memory)
	defer run.Close()
	err = run.Do(access.WithoutRecord(r.Context()))
	run.AuditKeys(record)
	if err == nil {
		startResponse(w.Header(), keys.position, -1)
		run.Respond(w)
		return nil
	}
	if refused, ok := errors.AsType[*undoapi.RefusedError](err); ok {
		err = refused.V2()
		restrictedGuest := access.UserOf(r.Context()) == "" && !access.MayRead(grant.Reads(root), false)
		if restrictedGuest && !run.Found() { // which indexes exist elsewhere is not a guest's business
			err = access.Denied()
		}
	} else if errors.Is(err, undo.ErrUnreadable) {
		denial := reply.V2(access.Denied())
		denial.Cause += ": " + err.Error() + "; ask a user who may read and write all of them to undo it"
		err = denial
	}
	failure := *s.config.Failures.V2(r, err)
	failure.Cause += run.Progress()
	failure.Index = max(failure.Index, keys.position.Index)
	failure.InBatch = false // the client has sent no batch
	return &failure
}

// undoKeys implements undoapi.Keyspace for one request.
type undoKeys struct {
	*Server
	grant    access.Grant
	position cluster.Answer // only the indexes and the term of the newest response

	// What rejected batches have shown.
	maxSteps int
	grouped  bool // a batch must stay below one top-level directory
}

func (k *undoKeys) advance(a cluster.Answer) {
	if a.Index >= k.position.Index {
		k.position = cluster.Answer{Index: a.Index, RaftIndex: a.RaftIndex, Term: a.Term}
	}
}
