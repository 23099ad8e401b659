package v3json

import (
	"net/http"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
)

// rangeWriter is the v3kv.RangeWriter of a request. It writes the text that encode would.
type rangeWriter struct {
	out  wholeWriter
	o    object // its buffer is nil before Begin
	rest *pb.RangeResponse
	keys int // that are written
}

// Begin reserves the memory for the whole text, or none. Each part waits for memory of its own, and is smaller than
// the text. So it fits into the half of the budget that texts leave, and never waits for its own response.
func (w *rangeWriter) Begin(rest *pb.RangeResponse, kvBytes int) error {
	w.o, w.rest = object{b: w.out.begin(kvBytes + kvBytes/2)}, rest
	w.o.name("header")
	encode(w.o.b, rest.Header.ProtoReflect())
	return nil
}

func (w *rangeWriter) Keys(kvs []*mvccpb.KeyValue) error {
	b := w.o.b
	for _, kv := range kvs {
		if w.keys++; w.keys == 1 {
			b.Text(`,"kvs":[`)
		} else {
			b.Text(",")
		}
		encodeKeyValue(b, kv)
	}
	return b.Send()
}

// finish ends a response that has begun. After an error it breaks the connection, so that the client
// cannot take a part of the range for all of it.
func (w *rangeWriter) finish(r *http.Request, err error) {
	if err != nil {
		panic(http.ErrAbortHandler)
	}
	if w.keys > 0 {
		w.o.b.Text("]")
	}
	if w.rest.More {
		w.o.b.Text(`,"more":true`)
	}
	w.o.int64("count", w.rest.Count)
	w.o.end()
	w.out.finish(r, w.o.b)
}
