package client

import (
	"context"
	"iter"
	"net/http"
	"time"
)

// EventsOptions are the options of [Client.Events]. Nil means the zero value.
type EventsOptions struct {
	Limit int           // at most so many events; 1,000 by default
	Wait  time.Duration // how long to wait if there is no event yet
}

// Events is a run of changes in index order.
type Events struct {
	Index  uint64   `json:"index"` // the next run begins at Index + 1
	Events []*Event `json:"events"`
}

// Events returns changes at and below prefix from index since on, or
// [ErrHistoryCleared] if they are no longer kept. Witan only.
func (c *Client) Events(ctx context.Context, prefix string, since uint64, opts *EventsOptions) (*Events, error) {
	o := orZero(opts)
	p := params{"prefix": CleanKey(prefix), "since": since, "limit": o.Limit, "encoding": "base64"}
	if o.Wait > 0 {
		p["wait"], p["timeout"] = true, o.Wait.String()
	}
	var run Events
	if err := c.Call(ctx, http.MethodGet, target("/v2/events", p), nil, &run); err != nil {
		return nil, err
	}
	return &run, decodeEvents(run.Events)
}

// History yields the kept changes of one key, newest first. An error ends the sequence. Witan only.
func (c *Client) History(ctx context.Context, key string) iter.Seq2[*Event, error] {
	return func(yield func(*Event, error) bool) {
		p := params{}
		for {
			var page Events
			req, _ := http.NewRequestWithContext(ctx, http.MethodGet, target("/v2/history"+CleanKey(key), p), nil)
			h, err := c.exchange(req, &page)
			if err != nil {
				yield(nil, err)
				return
			}
			for _, e := range page.Events {
				if !yield(e, nil) {
					return
				}
			}
			if p["after"] = nextPage(h).Get("after"); p["after"] == "" {
				return
			}
		}
	}
}
