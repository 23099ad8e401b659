package v2api

import (
	"context"
	"errors"
	"strconv"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/trace"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/store"
)

// tracedBackend makes a span of each write and read, which shows how much of a
// request's time was spent in raft and the store.
type tracedBackend struct {
	Backend
	config *Config
}

// traced returns b with spans, or b itself if tracing is off.
func traced(b Backend, c *Config) Backend {
	if c.Tracer == nil {
		return b
	}
	return tracedBackend{b, c}
}

func (b tracedBackend) Do(ctx context.Context, cmd store.Command, seen uint64) (cluster.Answer, error) {
	ctx, span := b.config.Tracer.Start(ctx, "propose")
	result, err := b.Backend.Do(ctx, cmd, seen)
	b.endSpan(span, result, err)
	return result, err
}

func (b tracedBackend) Get(ctx context.Context, r cluster.Read) (cluster.Answer, error) {
	ctx, span := b.config.Tracer.Start(ctx, "read", trace.WithAttributes(attribute.Bool("witan.quorum", r.Quorum)))
	result, err := b.Backend.Get(ctx, r)
	b.endSpan(span, result, err)
	return result, err
}

func (b tracedBackend) endSpan(span trace.Span, result cluster.Answer, err error) {
	defer span.End()
	var rejected *store.Error
	switch {
	case errors.As(err, &rejected): // only the code: the cause of a failed comparison holds values
		span.SetAttributes(attribute.Int("witan.error_code", int(rejected.Code)))
	case err != nil:
		span.SetStatus(codes.Error, b.config.Failures.Cause(err))
	default:
		span.SetAttributes(attribute.String("witan.index", strconv.FormatUint(result.Index, 10)))
	}
}
