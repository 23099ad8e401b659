package access

import (
	"context"
	"errors"
	"net/http"
	"strconv"
	"time"
	"unicode/utf8"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/witan-kv/witan/httpapi/audit"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/store"
)

// maxAuditedKeys is how many keys of a transaction go into its audit entry.
const maxAuditedKeys = 1024

// AuditCall is Audit for a gRPC call, which r describes and serve handles. The Guard must have an audit log.
func (g *Guard) AuditCall(r *http.Request, serve func(context.Context) codes.Code) {
	a := g.newRecord(reply.Discard{}, r)
	a.entry.Call = a.entry.Path
	defer a.finish()
	code := serve(context.WithValue(r.Context(), auditKey{}, a))
	a.code, a.entry.Code, a.entry.Status = code, code.String(), reply.HTTPStatusOf(code)
	a.setOutcome()
}

// SetCall records a method of the v3 API, its result, and the revision of its response or 0. Of several
// calls, which a request for a raw value may make, the last counts.
func (a *Record) SetCall(method string, err error, revision int64) {
	if a != nil {
		code := status.Code(err)
		a.denied = isV3Denial(err)
		a.code, a.entry.Call, a.entry.Code, a.entry.Revision = code, method, code.String(), revision
		a.entry.Keys, a.entry.Change = nil, nil
	}
}

// isV3Denial reports whether err rejects a call for its credentials. The codes of some do not say so.
func isV3Denial(err error) bool {
	return errors.Is(err, rpctypes.ErrGRPCUserEmpty) || errors.Is(err, rpctypes.ErrGRPCAuthFailed) || errors.Is(err, errNoPassword)
}

// SetRange records the key of a v3 request, and the end of its range if it has one.
func (a *Record) SetRange(key, end []byte) {
	if a != nil {
		a.entry.Key, a.entry.RangeEnd = keyText(key), keyText(end)
	}
}

// AddRange records a key of a transaction. A key that repeats the previous one is left out.
func (a *Record) AddRange(key, end []byte) {
	if a == nil || len(a.entry.Keys) >= maxAuditedKeys {
		return
	}
	text := RangeText(key, end)
	if n := len(a.entry.Keys); n == 0 || a.entry.Keys[n-1] != text {
		a.entry.Keys = append(a.entry.Keys, text)
	}
}

// RangeText returns a key as text, or a range as "KEY..END".
func RangeText(key, end []byte) string {
	if len(end) == 0 {
		return keyText(key)
	}
	return keyText(key) + ".." + keyText(end)
}

// keyText returns a key of the v3 key space as text. JSON would lose bytes that are not UTF-8, so such a
// key is quoted as in Go.
func keyText(key []byte) string {
	key = key[:min(len(key), store.MaxKeyBytes)]
	if utf8.Valid(key) {
		return string(key)
	}
	return strconv.Quote(string(key))
}

// StreamRecord records the watches of a stream as they are asked for, since the stream's own entry comes
// only at its end. It is safe for concurrent use.
type StreamRecord struct {
	log    *audit.Log
	entry  audit.Entry // the fields that all entries share
	polled bool
}

// Stream returns the StreamRecord of a request that calls method. It is nil if a is.
func (a *Record) Stream(method string) *StreamRecord {
	if a == nil {
		return nil
	}
	s := &StreamRecord{log: a.log, entry: a.entry, polled: a.polled}
	s.entry.Call, s.entry.Outcome = method, "ok"
	return s
}

// Watch records that a watch was asked for. forbidden is why the caller may not have it, or nil.
func (s *StreamRecord) Watch(key, end []byte, forbidden error) {
	entry := s.entry
	if forbidden != nil {
		entry.Outcome, entry.Code = "denied", status.Code(forbidden).String()
	}
	entry.Time, entry.Key, entry.RangeEnd = time.Now().UTC(), keyText(key), keyText(end)
	record(s.log, &entry, s.polled)
}
