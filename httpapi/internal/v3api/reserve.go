package v3api

import (
	"context"
	"sync"

	"github.com/witan-kv/witan/httpapi/budget"
	"github.com/witan-kv/witan/internal/flatapi"
)

// smallResponse is the size in bytes up to which a response is not counted in the memory budget. It is
// also the step in which a larger one reserves.
const smallResponse = 64 << 10

// Reserve returns the limit for the response to one call. What it takes from the memory budget is held
// until ctx ends, which it must when the response is sent. Its error is budget.ErrExhausted, or ctx's.
func (s *Services) Reserve(ctx context.Context) flatapi.Reserve {
	if s.config.Memory == nil {
		return nil
	}
	return (&reservation{ctx: ctx, share: s.config.Memory.Share()}).grow
}

// reservation is the memory of one response.
type reservation struct {
	ctx        context.Context
	size, held int // bytes of the response, and those taken for it

	mu    sync.Mutex // guards share, because ctx may end while the response grows
	share budget.Share
}

func (r *reservation) grow(bytes int) error {
	if r.size += bytes; r.size <= max(r.held, smallResponse) {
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
