package recipe

import (
	"context"
	"iter"

	"github.com/witan-kv/witan/internal/coord"
	"github.com/witan-kv/witan/openapi/client"
)

// list reads a directory by quorum. A missing directory counts as empty.
func list(ctx context.Context, c *client.Client, dir string) (coord.Listing, error) {
	return storeOf(c, dir).List(ctx, dir, coord.Read{})
}

// followReads yields a view of a state at first and whenever it differs from the last one. await
// returns nil when a result of read may be out of date.
func followReads[S, T any](
	ctx context.Context, read func(context.Context) (S, error), await func(context.Context, S) error, view func(S) T, equal func(a, b T) bool,
) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		var last, none T
		for first := true; ; first = false {
			l, err := read(ctx)
			if err == nil {
				if (first || !equal(last, view(l))) && !yield(view(l), nil) {
					return
				}
				last = view(l) // not the one that the caller may have changed
				err = await(ctx, l)
			}
			if err != nil {
				yield(none, err)
				return
			}
		}
	}
}
