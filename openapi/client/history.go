package client

import (
	"cmp"
	"context"
	"iter"
	"strconv"
	"time"

	"github.com/witan-kv/witan/openapi/client/api"
)

// EventsOptions are the options of [Client.Events]. Nil means the zero value.
type EventsOptions struct {
	Limit  int           // at most so many events; 1,000 by default
	Wait   time.Duration // how long to wait if there is no event yet
	Hidden bool          // also report keys that begin with "_"

	// MaxStale leaves a member that has had no quorum for so long. Without it, the member's --max-stale applies,
	// unless Config.AllowStale is set.
	MaxStale time.Duration
}

// Events is a run of changes in index order.
type Events struct {
	Index  uint64   `json:"index"` // the next run begins at Index + 1
	Events []*Event `json:"events"`
	More   bool     `json:"more,omitempty"` // the run was cut short, perhaps inside a batch
}

// Events returns changes at and below prefix from index since on (0: from now), or
// [ErrHistoryCleared] if they are no longer kept. Witan only.
func (c *Client) Events(ctx context.Context, prefix string, since uint64, opts *EventsOptions) (*Events, error) {
	o := orZero(opts)
	p := &api.GetEventsParams{
		Prefix:   new(CleanKey(prefix)),
		Since:    optionalIndex(since),
		Limit:    optional(o.Limit),
		Wait:     optional(o.Wait > 0),
		Timeout:  when(o.Wait > 0, o.Wait.String()),
		Hidden:   optional(o.Hidden),
		Encoding: new(api.GetEventsParamsEncodingBase64),
	}
	req, err := api.NewGetEventsRequest(anyEndpoint, p)
	if err == nil && (o.MaxStale > 0 || c.config.AllowStale) {
		addMaxStale(req, o.MaxStale)
	}
	var run Events
	if _, err := c.call(ctx, generated(req, err), &run); err != nil {
		return nil, err
	}
	return &run, decodeEvents(run.Events)
}

// History yields the kept changes of one key, newest first. An error ends the sequence. Witan only.
func (c *Client) History(ctx context.Context, key string) iter.Seq2[*Event, error] {
	return func(yield func(*Event, error) bool) {
		p := &api.GetHistoryParams{Encoding: new(api.GetHistoryParamsEncodingBase64)}
		for {
			var page Events
			h, err := c.read(ctx, generated(api.NewGetHistoryRequest(anyEndpoint, keyParam(key), p)), &page)
			after, _ := strconv.ParseInt(cursorOf(h), 10, 64)
			if !yieldPage(yield, page.Events, cmp.Or(err, decodeEvents(page.Events))) || after == 0 {
				return
			}
			p.After, p.MinIndex = &after, &after
		}
	}
}

// HistoryStart says how far back the history of a key is complete.
type HistoryStart struct {
	Index uint64     // no later change is missing; 0 if none is missing at all
	Time  *time.Time // no later change is missing; nil if no such time is known
}

// HistoryStart returns how far back [Client.History] is complete, or nil if the server does not tell. Witan only.
func (c *Client) HistoryStart(ctx context.Context, key string) (*HistoryStart, error) {
	none := &api.GetHistoryParams{After: new(int64(1))}
	h, err := c.read(ctx, generated(api.NewGetHistoryRequest(anyEndpoint, keyParam(key), none)), new(Events))
	if err != nil || h.Get("X-Witan-Since") == "" {
		return nil, err
	}
	var start HistoryStart
	if at, err := time.Parse(time.RFC3339, h.Get("X-Witan-Since-Time")); err == nil {
		start.Time = &at
	}
	start.Index, err = strconv.ParseUint(h.Get("X-Witan-Since"), 10, 64)
	return &start, err
}
