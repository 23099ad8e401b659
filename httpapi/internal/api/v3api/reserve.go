package v3api

import (
	"context"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/witan-kv/witan/httpapi/internal/budget"
	"github.com/witan-kv/witan/httpapi/internal/route"
)

const (
	// smallResponse is the size in bytes up to which a response is not counted in the memory budget. It is
	// also the step in which a larger one reserves.
	smallResponse = 64 << 10

	// tinyResponse replaces smallResponse for a client that has a backlog. One connection can have thousands of reads
	// in flight, and their small responses would add up without a bound.
	tinyResponse = 4 << 10
)

// errResponseTooLarge is not Unavailable, since clients would ask again in vain.
var errResponseTooLarge = status.Error(codes.ResourceExhausted, "etcdserver: the response would take more than a quarter of --memory-limit: "+
	"ask with a limit, or in key order and outside a transaction, which works at any size")

// reservation is the memory of one response.
type reservation struct {
	ctx    context.Context
	share  budget.Share
	size   int   // of the response so far
	limit  int   // of size; 0 means none
	beyond error // for a size above limit
	isRead bool  // a refusal makes the call wait, and not fail
}

// newReservation returns an empty reservation for the response to the call of ctx. The caller must call keepUntilSent.
func (s *Services) newReservation(ctx context.Context) *reservation {
	return &reservation{ctx: ctx, share: s.config.Memory.ShareOf(ctx), limit: s.config.MaxResponseBytes, beyond: errResponseTooLarge}
}

// grow is a v3kv.Reserve. Its error is budget.ErrExhausted, that of the context, or r.beyond.
func (r *reservation) grow(bytes, encoded int) error {
	r.size += bytes
	if r.limit > 0 && r.size > r.limit {
		return r.beyond
	}
	if r.isSmall() {
		return nil
	}
	more := 0
	if r.size > r.share.Held() {
		if err := r.ctx.Err(); err != nil {
			return err
		}
		more = r.size - r.share.Held() + smallResponse
	}
	if budget.HasBacklog(r.ctx) { // responses would pass through the reserve, and pile up in the connection
		encoded = budget.Unbounded
	}
	if !r.share.TakeFor(more, encoded) {
		return budget.ErrExhausted
	}
	return nil
}

func (r *reservation) isSmall() bool {
	if r.isRead && r.size > tinyResponse && budget.HasBacklog(r.ctx) {
		return false
	}
	return r.size <= smallResponse
}

// keepUntilSent releases the memory when the call's context ends, which it must when the response is sent.
func (r *reservation) keepUntilSent() {
	if r.share.Held() > 0 {
		context.AfterFunc(r.ctx, r.share.Close)
	}
}

// read returns the response that build makes for req, a request of method that changes nothing. If the budget refuses
// its memory, the call waits in line, and builds it again. The caller may have lost its permission by then.
func read[R any](ctx context.Context, s *Services, method string, req any, build func(*reservation) (*R, error)) (resp *R, _ error) {
	r := s.newReservation(ctx)
	r.isRead = true
	defer r.keepUntilSent()
	hasWaited := false
	err := r.share.Read(ctx, func() (err error) {
		if hasWaited {
			if err := s.authorizeAgain(ctx, method, req); err != nil {
				return err
			}
		}
		hasWaited = true
		r.size = 0
		resp, err = build(r)
		return err
	})
	return resp, err
}

func (s *Services) authorizeAgain(ctx context.Context, method string, req any) error {
	_, rights, err := s.config.Guard.IdentifyV3(ctx)
	if err != nil {
		return err
	}
	return s.authorize(ctx, &rights, route.OfCall(method), req)
}
