package client_test

import (
	"context"
	"fmt"
	"iter"
	"net/http"
	"testing"
	"time"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/openapi/client"
)

// watch returns a function that waits for the next response of a watch.
func watch(t *testing.T, c *client.Client, key string, opts *client.WatchOptions) func() *client.Response {
	next, stop := iter.Pull2(c.Watch(testContext(t), key, opts))
	t.Cleanup(stop)
	return func() *client.Response {
		t.Helper()
		r, err, _ := next()
		wantError(t, err, nil)
		return r
	}
}

func lastError[T any](all iter.Seq2[T, error]) (last error) {
	for _, err := range all {
		last = err
	}
	return last
}

func TestWatch(t *testing.T) {
	t.Parallel()
	member := binaries.Start(t, "--event-history", "10")
	c, ctx := connect(t, member.URL), testContext(t)

	t.Run("cleared history", func(t *testing.T) {
		must(c.Set(ctx, "k", "old", nil))
		next := watch(t, c, "k", &client.WatchOptions{Snapshot: true})
		old := next()
		must(c.Set(ctx, "k", "missed", nil))
		binaries.Eventually(t, "the history is cleared", func() bool {
			must(c.Set(ctx, "other", "", nil))
			return c.Call(ctx, http.MethodGet, fmt.Sprint("/v2/keys/k?wait=true&waitIndex=", old.Index+1), nil, nil) != nil
		})
		wantError(t, lastError(c.Watch(ctx, "k", &client.WatchOptions{Since: old.Index + 1})), client.ErrHistoryCleared)
		wantError(t, c.AwaitChange(ctx, "k", old.Index), nil)
		r := next()
		wantEqual(t, r.Action+" "+r.Node.Value, "get missed")
		must(c.Set(ctx, "k", "new", nil))
		wantEqual(t, next().Node.Value, "new")
	})
	t.Run("leaves a member without a quorum", func(t *testing.T) {
		index := must(c.Set(ctx, "k", "unseen", nil)).Index
		isolated := serve(t, func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/health" {
				w.WriteHeader(http.StatusServiceUnavailable)
				return
			}
			w.Header().Set("X-Etcd-Index", fmt.Sprint(index-1))
			w.(http.Flusher).Flush()
			<-r.Context().Done()
		})
		next := watch(t, connect(t, isolated, member.URL), "k", &client.WatchOptions{ProbeInterval: time.Millisecond})
		wantEqual(t, next().Node.Value, "unseen")
	})
	t.Run("ends", func(t *testing.T) {
		short, cancel := context.WithTimeout(ctx, 10*time.Millisecond)
		defer cancel()
		wantError(t, lastError(c.Watch(short, "quiet", nil)), context.DeadlineExceeded)
		err := lastError(connect(t, binaries.FreeAddr(t)).Watch(ctx, "k", &client.WatchOptions{Retry: func(error) bool { return false }}))
		wantEqual(t, client.IsTemporary(err), true)
	})
	t.Run("a stream resumes after a restart", func(t *testing.T) {
		next := watch(t, c, "s", &client.WatchOptions{Stream: true, Since: must(c.Set(ctx, "s", "1", nil)).Index})
		wantEqual(t, next().Node.Value, "1")
		member.Restart()
		member.AwaitHealthy()
		must(connect(t, member.URL).Set(ctx, "s", "2", nil))
		wantEqual(t, next().Node.Value, "2")
	})
}
