package v3kv

import (
	"context"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
)

// RangeWriter sends the one response to Range in parts, so that it is never in memory as a whole. The
// client cannot tell. After Begin, an error must break the response off.
type RangeWriter interface {
	// Begin gets the response without its keys, and the bytes that those add to its protocol buffer.
	Begin(rest *pb.RangeResponse, kvBytes int) error
	// Keys gets the next keys. It does not keep them.
	Keys([]*mvccpb.KeyValue) error
}

type rangeWriterKey struct{}

// WithRangeWriter is how an encoding offers a RangeWriter to a call of Range. If the call uses it, the
// response that it returns has no keys.
func WithRangeWriter(ctx context.Context, w RangeWriter) context.Context {
	return context.WithValue(ctx, rangeWriterKey{}, w)
}

// RangeWriterOf returns the RangeWriter of a call, or nil.
func RangeWriterOf(ctx context.Context) RangeWriter {
	w, _ := ctx.Value(rangeWriterKey{}).(RangeWriter)
	return w
}
