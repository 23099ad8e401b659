package servicelist

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
)

// halfFrozen is a proxy that passes every other request to a frozen member.
type halfFrozen struct{ calls atomic.Int32 }

func (c *halfFrozen) Call(ctx context.Context, _, _ string, _, _ any) error {
	if c.calls.Add(1)%2 == 1 {
		<-ctx.Done()
	}
	return ctx.Err()
}

func TestFrozenMemberHoldsNoClient(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := new(halfFrozen)
		l, err := Get(t.Context(), c, "web")
		if err == nil {
			err = l.Await(t.Context(), c)
		}
		if err != nil {
			t.Error(err)
		}
	})
}
