// Package coalesce lets simultaneous requests for the same response share one read and one encoding.
//
// One change wakes a whole fleet, and each of its requests would read the same keys. Instead, the requests with one key
// take turns. The first reads, and those behind it find the result. Each decides for itself whether that result is new
// enough, and otherwise reads again for those behind it.
//
// Nothing here checks permissions or freshness. Each request does that itself, and the key must have everything else on
// which the response depends.
//
// A request that waits for a change holds no result, and a Topic drops its own after Lifetime. Otherwise idle clients
// of many large responses would use up the memory budget for good.
package coalesce

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/witan-kv/witan/httpapi/internal/budget"
	"github.com/witan-kv/witan/internal/util/refcount"
)

// Lifetime is how long a result, even a failure, serves further requests.
const Lifetime = time.Second

// Reader makes the results of one key. Its methods are never called concurrently, so it can keep state without a lock.
type Reader[V any] interface {
	// Read returns a new value, and counts its memory in m. If m is short, the value is dropped, and Read is called
	// again when the budget has what it has counted. A failure that all requests share belongs in the value. The error
	// is only for the request of ctx.
	Read(ctx context.Context, m *Memory) (V, error)
	// Close is called when the last request has left.
	Close()
}

// Group has the topics for which requests are in progress. It is safe for concurrent use.
type Group[K comparable, V any] struct {
	budget *budget.Budget
	topics refcount.Map[K, *Topic[K, V]]
}

// NewGroup returns a Group whose results count in b.
func NewGroup[K comparable, V any](b *budget.Budget) *Group[K, V] {
	return &Group[K, V]{budget: b}
}

// Topic is what the requests with one key share.
type Topic[K comparable, V any] struct {
	group *Group[K, V]
	key   K

	turn   chan struct{} // a lock for the fields below, which is held during a read
	reader Reader[V]
	latest *Result[V]  // or nil
	expiry *time.Timer // of latest
}

// Result is the outcome of one read. Requests share it, and must not change it.
type Result[V any] struct {
	Value V

	refused bool // the budget had no memory for it, so Value is zero
	holders atomic.Int64
	share   budget.Share // has the memory of Value until the last holder is done
}

// Release ends the caller's use of r.
func (r *Result[V]) Release() {
	if r.holders.Add(-1) == 0 {
		r.share.Close()
	}
}

// Join returns the topic of a key, which the caller must leave. newReader is called if the topic is new, and must not block.
func (g *Group[K, V]) Join(key K, newReader func() Reader[V]) *Topic[K, V] {
	return g.topics.Acquire(key, func() *Topic[K, V] {
		return &Topic[K, V]{group: g, key: key, turn: make(chan struct{}, 1), reader: newReader()}
	})
}

// Leave undoes one Join.
func (t *Topic[K, V]) Leave() {
	if !t.group.topics.Release(t.key) {
		return
	}
	t.turn <- struct{}{}
	defer func() { <-t.turn }()
	t.dropLatest()
	t.reader.Close()
}

// Get returns the latest result if suffices accepts it, and otherwise one that is read now. suffices never runs
// concurrently with the Reader. The caller must release the result.
//
// The error is that of ctx or of the Reader, or budget.ErrExhausted if the line for memory stands still.
func (t *Topic[K, V]) Get(ctx context.Context, suffices func(V) bool) (*Result[V], error) {
	select {
	case t.turn <- struct{}{}:
		defer func() { <-t.turn }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	// A refusal counts for all who have waited behind it. Each would need as long again to find out.
	usable := t.latest != nil && (t.latest.refused || suffices(t.latest.Value))
	if !usable {
		t.dropLatest()
		result, err := t.read(ctx)
		if err != nil {
			return nil, err
		}
		t.keep(result)
	}
	if t.latest.refused {
		return nil, budget.ErrExhausted
	}
	t.latest.holders.Add(1)
	return t.latest, nil
}

// read calls the Reader until its value fits into the budget. Between two calls, when it holds no memory, slot or view
// of the store, it waits in line with other reads.
func (t *Topic[K, V]) read(ctx context.Context) (*Result[V], error) {
	result := &Result[V]{share: t.group.budget.Share()}
	err := result.share.Read(ctx, func() error {
		m := Memory{share: &result.share}
		value, err := t.reader.Read(ctx, &m)
		if err != nil {
			return err
		}
		if m.short {
			headroom := m.needed / 16 // the keys may grow meanwhile
			result.share.AskFor(m.needed + headroom)
			return errShort
		}
		result.Value = value
		return nil
	})
	result.refused = errors.Is(err, errShort)
	if err != nil && !result.refused {
		result.share.Close()
		return nil, err
	}
	return result, nil
}

// errShort ends an attempt whose value does not fit into the budget.
var errShort = errors.New("the budget has no memory for the result")

func (t *Topic[K, V]) keep(result *Result[V]) {
	result.holders.Store(1)
	t.latest = result
	t.expiry = time.AfterFunc(Lifetime, func() {
		t.turn <- struct{}{}
		defer func() { <-t.turn }()
		if t.latest == result {
			t.dropLatest()
		}
	})
}

func (t *Topic[K, V]) dropLatest() {
	if t.latest != nil {
		t.expiry.Stop()
		t.latest.Release()
		t.latest, t.expiry = nil, nil
	}
}
