package v3api

import (
	"errors"
	"testing"
	"testing/synctest"

	"github.com/witan-kv/witan/httpapi/internal/budget"
)

type connection struct{ overdrawn bool }

func (c connection) Overdrawn() bool { return c.overdrawn }

// Each response leaves the reserve when it is queued for sending, so the reserve would not limit their number.
func TestUnreadConnectionGetsNothingFromTheReserve(t *testing.T) {
	for overdrawn, want := range map[bool]error{false: nil, true: budget.ErrExhausted} {
		synctest.Test(t, func(t *testing.T) {
			memory := budget.New(32 << 20)
			others := memory.Share()
			others.Force(32 << 20)
			ctx := &budget.Request{Context: t.Context(), Connection: connection{overdrawn}}
			r := reservation{ctx: ctx, share: memory.Share(), isRead: true}
			err := r.share.Read(ctx, func() error {
				r.size = 0
				return r.grow(100_000, 100_000)
			})
			if !errors.Is(err, want) {
				t.Errorf("overdrawn is %v: got %v", overdrawn, err)
			}
		})
	}
}
