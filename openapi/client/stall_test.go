package client_test

import (
	"context"
	"errors"
	"io"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/openapi/client"
)

// With a Timeout of an hour, only the detection of the stall can end these calls.
func TestStalledMemberIsLeft(t *testing.T) {
	t.Parallel()
	member, ctx := binaries.Start(t), testContext(t)
	index := must(connect(t, member.URL).Set(ctx, "k", "v", nil)).Node.ModifiedIndex
	silent := serve(t, func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() })
	afterHeaders := serve(t, func(w http.ResponseWriter, r *http.Request) {
		if strings.HasPrefix(r.URL.Path, "/v2/") {
			w.(http.Flusher).Flush()
		}
		<-r.Context().Done()
	})
	calls := map[string]func(*client.Client) error{
		"watch":       func(c *client.Client) error { return c.AwaitChange(ctx, "k", index-1) },
		"quorum read": func(c *client.Client) error { return errorOf(c.Get(ctx, "k", &client.GetOptions{Quorum: true})) },
		"min index":   func(c *client.Client) error { return errorOf(c.Get(ctx, "k", &client.GetOptions{MinIndex: index})) },
		"members":     func(c *client.Client) error { return errorOf(c.Members(ctx)) },
	}
	var all sync.WaitGroup
	defer all.Wait()
	for name, call := range calls {
		for _, frozen := range []string{silent, afterHeaders} {
			all.Go(func() {
				c := must(client.New(client.Config{Endpoints: []string{frozen, member.URL}, Timeout: time.Hour}))
				if err := call(c); err != nil || c.Endpoints()[0] != member.URL {
					t.Errorf("%s: %v, with the endpoints %v", name, err, c.Endpoints())
				}
			})
		}
	}
}

// roundTripFunc is a transport without a network, so a probe takes no time on a busy machine.
type roundTripFunc func(*http.Request) (status int, body string)

func (f roundTripFunc) RoundTrip(r *http.Request) (*http.Response, error) {
	status, body := f(r)
	if status == 0 {
		return nil, r.Context().Err()
	}
	return &http.Response{StatusCode: status, Body: io.NopCloser(strings.NewReader(body))}, nil
}

// busyMember answers a request only after it has answered a probe, which comes after the Timeout.
func busyMember(health int) http.RoundTripper {
	probed := make(chan struct{}, 1)
	return roundTripFunc(func(r *http.Request) (int, string) {
		const answer = `{"count":7,"node":{"key":"/k"}}`
		switch {
		case r.URL.Host == "next":
			return http.StatusTeapot, ""
		case r.URL.Path == "/health" && health != http.StatusOK:
			return health, ""
		case r.UserAgent() == client.ProbeUserAgent:
			select {
			case probed <- struct{}{}:
			default:
			}
			return http.StatusOK, ""
		}
		select {
		case <-probed:
			return http.StatusOK, answer
		case <-r.Context().Done():
			return 0, ""
		}
	})
}

func TestTimeoutFitsTheServersWait(t *testing.T) {
	t.Parallel()
	ctx := testContext(t)
	get := func(opts *client.GetOptions) func(*client.Client) error {
		return func(c *client.Client) error { return errorOf(c.Get(ctx, "k", opts)) }
	}
	set := func(c *client.Client) error { return errorOf(c.Set(ctx, "k", "v", nil)) }
	count := func(c *client.Client) error { return errorOf(c.Count(ctx, "k", nil)) }
	for name, tc := range map[string]struct {
		config client.Config
		call   func(*client.Client) error
		waits  bool
	}{
		"count":          {call: count, waits: true},
		"page":           {call: get(&client.GetOptions{Limit: 10}), waits: true},
		"min index":      {call: get(&client.GetOptions{MinIndex: 10}), waits: true},
		"search":         {call: func(c *client.Client) error { return lastError(c.Search(ctx, "x", nil)) }, waits: true},
		"history":        {call: func(c *client.Client) error { return lastError(c.History(ctx, "k")) }, waits: true},
		"auth enable":    {call: func(c *client.Client) error { return c.SetAuthEnabled(ctx, true) }, waits: true},
		"role add":       {call: func(c *client.Client) error { return c.AddRole(ctx, "r") }, waits: true},
		"member remove":  {call: func(c *client.Client) error { return c.RemoveMember(ctx, "1") }, waits: true},
		"password check": {config: client.Config{Username: "u"}, call: get(nil), waits: true},
		"WriteTimeout":   {config: client.Config{WriteTimeout: time.Hour}, call: set, waits: true},
		"plain write":    {call: set},
		"plain read":     {call: get(nil)},
	} {
		tc.config.Timeout, tc.config.Transport = time.Millisecond, busyMember(http.StatusOK)
		if err := tc.call(must(client.New(tc.config))); (err == nil) != tc.waits || err != nil && !client.IsTemporary(err) {
			t.Errorf("%s: got %v, want an answer: %t", name, err, tc.waits)
		}
	}
	t.Run("a read leaves a member without a quorum", func(t *testing.T) {
		c := must(client.New(client.Config{Endpoints: []string{"isolated", "next"}, Timeout: time.Millisecond, Transport: busyMember(http.StatusServiceUnavailable)}))
		e, answered := errors.AsType[*client.Error](count(c))
		wantEqual(t, answered && e.Status == http.StatusTeapot, true)
	})
}

func TestWatchesShareOnePing(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var pings atomic.Int64
		c := must(client.New(client.Config{Endpoints: []string{"a", "b"}, Timeout: time.Hour, Transport: roundTripFunc(func(r *http.Request) (int, string) {
			if r.UserAgent() == client.ProbeUserAgent {
				pings.Add(1)
				return http.StatusOK, ""
			}
			<-r.Context().Done()
			return 0, ""
		})}))
		ctx, cancel := context.WithTimeout(t.Context(), 4100*time.Millisecond)
		defer cancel()
		var watches sync.WaitGroup
		for range 100 {
			watches.Go(func() { _ = c.AwaitChange(ctx, "k", 1) })
		}
		watches.Wait()
		wantEqual(t, pings.Load(), int64(10))
	})
}
