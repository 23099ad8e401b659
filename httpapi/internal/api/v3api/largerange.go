package v3api

import (
	"context"
	"errors"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"

	"github.com/witan-kv/witan/httpapi/internal/budget"
	"github.com/witan-kv/witan/store/v3kv"
)

// largeRange is the size from which the response to Range is sent in parts. That reads the range's
// records twice. A small budget lowers it to an eighth of itself.
const largeRange = 4 << 20

// partBytes is what a response that is sent in parts holds throughout: about the memory of a part. Without it, any
// number of such responses could begin, and each would wait for memory with a part that it has read already.
const partBytes = 1 << 20

// errLargeRange ends the attempt to build a response as a whole.
var errLargeRange = errors.New("the response is too large to be built as a whole")

// rangeOrParts serves a range as a whole if it is small, and otherwise through w.
func (s *Services) rangeOrParts(ctx context.Context, space v3kv.Space, r *pb.RangeRequest, w v3kv.RangeWriter) (*pb.RangeResponse, error) {
	return read(ctx, s, pb.KV_Range_FullMethodName, r, func(memory *reservation) (*pb.RangeResponse, error) {
		memory.limit = int(min(largeRange, s.config.Memory.Limit()/8))
		memory.beyond = errLargeRange
		resp, err := space.Range(ctx, r, memory.grow)
		if !errors.Is(err, errLargeRange) {
			return resp, err
		}
		if !memory.holdExactly(min(partBytes, memory.limit)) {
			return nil, budget.ErrExhausted
		}
		parts := &budgetedWriter{to: w, memory: memory}
		err = space.RangeInParts(ctx, r, parts)
		return parts.rest, err
	})
}

// holdExactly makes the reservation hold size bytes, and reports whether they were available.
func (r *reservation) holdExactly(size int) bool {
	r.share.Shrink(size)
	return r.share.TakeFor(size-r.share.Held(), budget.Unbounded)
}

// budgetedWriter counts each part in the memory budget while it is written.
type budgetedWriter struct {
	to     v3kv.RangeWriter
	memory *reservation
	rest   *pb.RangeResponse
}

func (w *budgetedWriter) Begin(rest *pb.RangeResponse, kvBytes int) error {
	w.rest = rest
	return w.to.Begin(rest, kvBytes)
}

func (w *budgetedWriter) Keys(kvs []*mvccpb.KeyValue) error {
	return w.memory.withChunk(kvs, func() error { return w.to.Keys(kvs) })
}

// withChunk calls send with the memory of a chunk reserved. The response has begun, so it waits for
// memory instead of failing.
func (r *reservation) withChunk(kvs []*mvccpb.KeyValue, send func() error) error {
	size := 0
	for _, kv := range kvs {
		size += len(kv.Key) + len(kv.Value)
	}
	if more := size - r.share.Held(); size > smallResponse && more > 0 {
		if err := r.share.Wait(r.ctx, more); err != nil {
			return err
		}
		defer r.share.Return(more)
	}
	return send()
}
