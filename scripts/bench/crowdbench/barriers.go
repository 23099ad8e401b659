package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"github.com/witan-kv/witan/scripts/internal/procs"
)

// barrierSize is the highest count that a barrier accepts, so a larger crowd needs several.
const barrierSize = 1000

// waitAtBarriers lets n clients wait at barriers that never open. A waiter is served if it learns of its timeout.
func waitAtBarriers(ctx context.Context, c *procs.Cluster, n int, t *tally) error {
	clients, err := dialHTTP(ctx, c.Members[0], n)
	if err != nil {
		return err
	}
	t.atOnce(n, func(i int) error {
		name := max(i%barrierSize, 1) // two waiters share a name and count as one, which keeps the barrier closed
		path := fmt.Sprintf("/v2/barriers/b%d?count=%d&name=w%d&timeout=5", i/barrierSize, barrierSize, name)
		err := clients[i].send(ctx, http.MethodPost, path, nil)
		if err == nil {
			return errors.New("the barrier has opened")
		}
		if response, ok := errors.AsType[statusError](err); ok && response.code == http.StatusConflict {
			return nil
		}
		return err
	})
	return nil
}
