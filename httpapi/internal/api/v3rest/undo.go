package v3rest

import (
	"context"
	"errors"
	"net/http"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/witan-kv/witan/httpapi/internal/api/undoapi"
	"github.com/witan-kv/witan/httpapi/internal/api/v3http"
	"github.com/witan-kv/witan/httpapi/internal/auth/access"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/rest"
	"github.com/witan-kv/witan/internal/changelist"
	"github.com/witan-kv/witan/internal/undo"
)

// undo serves POST /v3/undo, unless it returns an error.
func (s *Server) undo(w http.ResponseWriter, r *http.Request) error {
	if err := v3http.CheckOrigin(r, s.config.CORS, s.services.AuthEnabled); err != nil {
		return err
	}
	q := rest.NewStrictQuery(r.URL.RawQuery)
	p, err := undoapi.Parse(r, q, undo.V3, q.Text("key"))
	if err != nil {
		return v3http.Invalid("%v", err)
	}
	keys := &undoKeys{maxOps: maxTxnOps}
	p.MayRead = func(e changelist.Edit) bool { return keys.reads(only(e.Key)) }
	run := undoapi.NewRun(p, keys, s.config.Memory)
	defer run.Close()

	var refusal *reply.V3Error // it has an HTTP status of its own, which a gRPC status cannot carry
	err = s.withHistory(r, func(ctx context.Context, h *history) error {
		keys.history = *h
		err := run.Do(ctx)
		if refused, ok := errors.AsType[*undoapi.RefusedError](err); ok {
			refusal = refused.V3()
			return status.Error(codes.Code(refusal.Code), refusal.Text)
		}
		if errors.Is(err, undo.ErrUnreadable) {
			return h.rights.Denied()
		}
		return err
	})
	record := access.RecordOf(r.Context())
	record.SetCall(pb.KV_Txn_FullMethodName, err, int64(keys.revision))
	record.SetRange([]byte(p.Root), nil)
	record.SetChange(p.Audit())
	run.AuditKeys(record)
	if err == nil {
		run.Respond(w)
		return nil
	}
	if refusal == nil {
		refusal = ErrorOf(err)
	}
	refusal.Text += run.Progress()
	return refusal
}
