package coordinate

import (
	"context"
	"errors"
	"io"
	"testing"
	"testing/synctest"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/openapi/client/recipe"
)

func TestWaiterRejoinsOnlyAfterAnOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := &holder{app: &cli.App{Stderr: io.Discard}}
		for _, results := range [][]error{
			{errNotRenewed, context.DeadlineExceeded, errNotRenewed, nil},
			{errNotRenewed, recipe.ErrLost}, // revoked
			{context.DeadlineExceeded},      // it has never waited
		} {
			calls := 0
			_, err := h.rejoining(func(context.Context) (*v3Lease, error) {
				calls++
				return nil, results[calls-1]
			})(t.Context())
			if calls != len(results) || !errors.Is(err, results[calls-1]) {
				t.Errorf("%v: got %v after %d attempts", results, err, calls)
			}
		}
	})
}
