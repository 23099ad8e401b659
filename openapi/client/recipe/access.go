package recipe

import (
	"context"
	"errors"
	"math"
	"net/http"

	"github.com/witan-kv/witan/openapi/client"
)

// CheckAccess returns the error with which the registration of an address would fail now, such as a wrong password or
// a missing permission. It changes nothing, and does not retry.
func (r Registry) CheckAccess(ctx context.Context, address string) error {
	g, err := r.registration(address, Attributes{})
	if err != nil {
		return err
	}
	// A removal needs the permission to write, and no key has this index.
	_, err = r.Client.Delete(ctx, g.key, &client.DeleteOptions{PrevIndex: math.MaxInt64})
	if !errors.Is(err, client.ErrKeyNotFound) && !errors.Is(err, client.ErrCompareFailed) {
		return err
	}
	// The route reads the instance before it writes.
	err = g.route.call(ctx, http.MethodGet, "", nil)
	if errors.Is(err, client.ErrKeyNotFound) || errors.Is(err, errNoRoute) {
		return nil
	}
	return err
}
