package v3api

import (
	"context"
	"sync"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/witan-kv/witan/httpapi/budget"
	"github.com/witan-kv/witan/internal/v3kv"
)

// smallResponse is the size in bytes up to which a response is not counted in the memory budget. It is
// also the step in which a larger one reserves.
const smallResponse = 64 << 10

// errResponseTooLarge is not Unavailable, since clients would ask again in vain.
var errResponseTooLarge = status.Error(codes.ResourceExhausted, "etcdserver: the response would take more than a quarter of --memory-limit: "+
	"ask with a limit, or in key order and outside a transaction, which works at any size")

// Reserve returns the limit for the response to one call. What it takes from the memory budget is held
// until ctx ends, which it must when the response is sent. Its error is budget.ErrExhausted, ctx's, or a
// status for a response above Config.MaxResponseBytes.
func (s *Services) Reserve(ctx context.Context) v3kv.Reserve {
	if s.config.Memory == nil {
		return nil
	}
	return (&reservation{ctx: ctx, share: s.config.Memory.ShareOf(ctx), limit: s.config.MaxResponseBytes, beyond: errResponseTooLarge}).grow
}

// reservation is the memory of one response.
type reservation struct {
	ctx        context.Context
	size, held int   // bytes of the response, and those taken for it
	limit      int   // of size; 0 means none
	beyond     error // for a size above limit

	mu    sync.Mutex // guards share, because ctx may end while the response grows
	share budget.Share
}

func (r *reservation) grow(bytes int) error {
	if r.size += bytes; r.limit > 0 && r.size > r.limit {
		return r.beyond
	}
	if r.size <= max(r.held, smallResponse) {
		return nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if err := r.ctx.Err(); err != nil {
		return err
	}
	more := r.size - r.held + smallResponse
	if !r.share.Take(more) {
		return budget.ErrExhausted
	}
	if r.held == 0 {
		context.AfterFunc(r.ctx, r.release)
	}
	r.held += more
	return nil
}

func (r *reservation) release() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.share.Close()
}
