package v2api

import (
	"context"
	"errors"
	"strconv"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/trace"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi/internal/failure"
	"github.com/witan-kv/witan/store"
)

// tracedBackend makes a span of each write and read, which shows how much of a
// request's time was spent in raft and the store.
type tracedBackend struct {
	Backend
	tracer trace.Tracer
}

// traced returns b with spans, or b itself if tracer is nil.
func traced(b Backend, tracer trace.Tracer) Backend {
	if tracer == nil {
		return b
	}
	return tracedBackend{b, tracer}
}

func (b tracedBackend) Do(ctx context.Context, cmd store.Command, seen uint64) (cluster.Answer, error) {
	ctx, span := b.tracer.Start(ctx, "propose")
	answer, err := b.Backend.Do(ctx, cmd, seen)
	endSpan(span, answer, err)
	return answer, err
}

func (b tracedBackend) Get(ctx context.Context, r cluster.Read) (cluster.Answer, error) {
	ctx, span := b.tracer.Start(ctx, "read", trace.WithAttributes(attribute.Bool("witan.quorum", r.Quorum)))
	answer, err := b.Backend.Get(ctx, r)
	endSpan(span, answer, err)
	return answer, err
}

func endSpan(span trace.Span, answer cluster.Answer, err error) {
	defer span.End()
	var refused *store.Error
	switch {
	case errors.As(err, &refused): // only the code: the cause of a failed comparison holds values
		span.SetAttributes(attribute.Int("witan.error_code", int(refused.Code)))
	case err != nil:
		span.SetStatus(codes.Error, failure.Cause(err))
	default:
		span.SetAttributes(attribute.String("witan.index", strconv.FormatUint(answer.Index, 10)))
	}
}
