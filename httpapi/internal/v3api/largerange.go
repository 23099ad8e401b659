package v3api

import (
	"context"
	"errors"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"

	"github.com/witan-kv/witan/internal/v3kv"
)

// largeRange is the size from which the response to Range is sent in parts. That reads the range's
// records twice. A small budget lowers it to an eighth of itself.
const largeRange = 4 << 20

// errLargeRange ends the attempt to build a response as a whole.
var errLargeRange = errors.New("the response is too large to be built as a whole")

// rangeOrParts serves a range as a whole if it is small, and otherwise through w.
func (s *Services) rangeOrParts(ctx context.Context, space v3kv.Space, r *pb.RangeRequest, w v3kv.RangeWriter) (*pb.RangeResponse, error) {
	whole := &reservation{ctx: ctx, share: s.config.Memory.ShareOf(ctx), limit: int(min(largeRange, s.config.Memory.Limit()/8)), beyond: errLargeRange}
	resp, err := space.Range(ctx, r, whole.grow)
	if !errors.Is(err, errLargeRange) {
		return resp, err
	}
	whole.release()
	parts := &budgetedWriter{to: w, services: s, ctx: ctx}
	err = space.RangeInParts(ctx, r, parts)
	return parts.rest, err
}

// budgetedWriter counts each part in the memory budget while it is written.
type budgetedWriter struct {
	to       v3kv.RangeWriter
	services *Services
	ctx      context.Context
	rest     *pb.RangeResponse
}

func (w *budgetedWriter) Begin(rest *pb.RangeResponse, kvBytes int) error {
	w.rest = rest
	return w.to.Begin(rest, kvBytes)
}

func (w *budgetedWriter) Keys(kvs []*mvccpb.KeyValue) error {
	return w.services.withChunkMemory(w.ctx, kvs, func() error { return w.to.Keys(kvs) })
}

// withChunkMemory calls send with the memory of a chunk reserved. The response has begun, so it waits for
// memory instead of failing.
func (s *Services) withChunkMemory(ctx context.Context, kvs []*mvccpb.KeyValue, send func() error) error {
	size := 0
	for _, kv := range kvs {
		size += len(kv.Key) + len(kv.Value)
	}
	if size > smallResponse && s.config.Memory != nil {
		share := s.config.Memory.ShareOf(ctx)
		defer share.Close()
		if err := share.Wait(ctx, size); err != nil {
			return err
		}
	}
	return send()
}
