package access

import (
	"context"
	"net/http"
	"strconv"
	"time"
	"unicode/utf8"

	"google.golang.org/grpc/codes"

	"github.com/witan-kv/witan/httpapi/audit"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/store"
)

// maxAuditedKeys is how many keys of a transaction go into its audit entry.
const maxAuditedKeys = 1024

// AuditCall is Audit for a gRPC call, which r describes and serve answers. The Guard must have an audit log.
func (g *Guard) AuditCall(r *http.Request, serve func(context.Context) codes.Code) {
	a := g.newRecord(reply.Discard{}, r)
	a.entry.Call = a.entry.Path
	defer g.config.Audit.Record(&a.entry)
	code := serve(context.WithValue(r.Context(), auditKey{}, a))
	a.code, a.entry.Code, a.entry.Status = code, code.String(), reply.HTTPStatusOf(code)
	a.setOutcome()
}

// SetCall records a method of the v3 API, its result, and the revision of its response or 0. Of several
// calls, which a request for a raw value may make, the last counts.
func (a *Record) SetCall(method string, code codes.Code, revision int64) {
	if a != nil {
		a.code, a.entry.Call, a.entry.Code, a.entry.Revision = code, method, code.String(), revision
		a.entry.Keys, a.entry.Change = nil, nil
	}
}

// SetRange records the key of a v3 request, and the end of its range if it has one.
func (a *Record) SetRange(key, end []byte) {
	if a != nil {
		a.entry.Key, a.entry.RangeEnd = keyText(key), keyText(end)
	}
}

// AddRange records a key of a transaction. A range is written "KEY..END". A key that repeats the
// previous one is left out.
func (a *Record) AddRange(key, end []byte) {
	if a == nil || len(a.entry.Keys) >= maxAuditedKeys {
		return
	}
	text := keyText(key)
	if len(end) > 0 {
		text += ".." + keyText(end)
	}
	if n := len(a.entry.Keys); n == 0 || a.entry.Keys[n-1] != text {
		a.entry.Keys = append(a.entry.Keys, text)
	}
}

// keyText returns a key of the flat key space as text. JSON would lose bytes that are not UTF-8, so such a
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
	log   *audit.Log
	entry audit.Entry // the fields that all entries share
}

// Stream returns the StreamRecord of a request that calls method. It is nil if a is.
func (a *Record) Stream(method string) *StreamRecord {
	if a == nil {
		return nil
	}
	s := &StreamRecord{log: a.log, entry: a.entry}
	s.entry.Call, s.entry.Outcome = method, "ok"
	return s
}

// Watch records that a watch was asked for.
func (s *StreamRecord) Watch(key, end []byte) {
	entry := s.entry
	entry.Time, entry.Key, entry.RangeEnd = time.Now().UTC(), keyText(key), keyText(end)
	s.log.Record(&entry)
}
