package v3rest

import (
	"net/http"
	"strconv"
	"unicode/utf8"

	"go.etcd.io/etcd/api/v3/mvccpb"

	"github.com/witan-kv/witan/httpapi/internal/api/v3http"
	"github.com/witan-kv/witan/httpapi/internal/reply"
)

// Response headers, in canonical form.
const (
	headerRevision       = "X-Witan-Revision"
	headerRevisionTime   = "X-Witan-Revision-Time"
	headerCreateRevision = "X-Witan-Create-Revision"
	headerModRevision    = "X-Witan-Mod-Revision"
	headerVersion        = "X-Witan-Version"
	headerLease          = "X-Witan-Lease"
	headerTTL            = "X-Witan-Ttl"
)

func setNumber(h http.Header, name string, n int64) { h[name] = []string{strconv.FormatInt(n, 10)} }

// setRevision says which revision the response shows. A client that waits from the next one misses nothing.
func (q *request) setRevision(revision int64) {
	setNumber(q.w.Header(), headerRevision, revision)
	q.w.Header().Set("Cache-Control", "no-cache")
}

// describe puts all of kv but its key and its value into headers.
func (q *request) describe(kv *mvccpb.KeyValue) {
	h := q.w.Header()
	h.Set(reply.HeaderETag, `"`+strconv.FormatInt(kv.ModRevision, 10)+`"`)
	setNumber(h, headerCreateRevision, kv.CreateRevision)
	setNumber(h, headerModRevision, kv.ModRevision)
	setNumber(h, headerVersion, kv.Version)
	if kv.Lease != 0 {
		setNumber(h, headerLease, kv.Lease)
	}
}

// setNext links to the request that continues this one. The link is only a query, so it works below a
// proxy's path prefix, and no client cleans the key on the way.
func (q *request) setNext(query string) { q.w.Header().Set("Link", "<"+query+`>; rel="next"`) }

// begin starts a response, or an event, with the revision that it shows.
func begin(b *v3http.Buffer, revision int64) {
	b.Text(`{"revision":`)
	b.Int(revision)
}

// encodeFields appends the fields of kv, without braces. A deleted key has only key and modRevision.
func encodeFields(b *v3http.Buffer, kv *mvccpb.KeyValue, withValue bool) {
	encodeBytes(b, `"key`, kv.Key)
	if withValue {
		encodeBytes(b, `,"value`, kv.Value)
	}
	encodeNumber(b, `,"createRevision":`, kv.CreateRevision)
	encodeNumber(b, `,"modRevision":`, kv.ModRevision)
	encodeNumber(b, `,"version":`, kv.Version)
	if kv.Lease != 0 { // a string, because JavaScript's numbers have 53 bits
		encodeNumber(b, `,"lease":"`, kv.Lease)
		b.Text(`"`)
	}
}

// encodeObjects appends a field whose value is an array with an object for each item.
func encodeObjects[T any](b *v3http.Buffer, start string, items []T, fields func(T)) {
	b.Text(start + "[")
	for i, item := range items {
		if i > 0 {
			b.Text(",")
		}
		b.Text("{")
		fields(item)
		b.Text("}")
	}
	b.Text("]")
}

func encodeEvent(b *v3http.Buffer, e *mvccpb.Event, keysOnly bool) {
	b.Text(`{"type":"`)
	b.Text(typeOf(e))
	b.Text(`",`)
	encodeFields(b, e.Kv, !keysOnly && e.Type == mvccpb.Event_PUT)
	b.Text("}")
}

func typeOf(e *mvccpb.Event) string {
	if e.Type == mvccpb.Event_DELETE {
		return "delete"
	}
	return "put"
}

// encodeNumber appends a field unless it is 0.
func encodeNumber(b *v3http.Buffer, start string, n int64) {
	if n != 0 {
		b.Text(start)
		b.Int(n)
	}
}

// encodeBytes completes the name of a field and appends p: as text if it is UTF-8, and otherwise under
// the name with "Base64", so that no client takes one for the other.
func encodeBytes(b *v3http.Buffer, name string, p []byte) {
	b.Text(name)
	if !utf8.Valid(p) {
		b.Text(`Base64":`)
		b.Base64(p)
		return
	}
	b.Text(`":"`)
	for len(p) > 0 {
		n := min(len(p), reply.Chunk/6) // an escape has six bytes
		for n < len(p) && !utf8.RuneStart(p[n]) {
			n++
		}
		b.B, p = reply.AppendEscaped(b.B, string(p[:n])), p[n:]
		b.Spill()
	}
	b.Text(`"`)
}
