package watch

import (
	"errors"
	"fmt"

	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/watch/internal/hub"
)

// Source is the stored history, from which watchers catch up. *store.Store implements it.
type Source interface {
	// ReadHistory returns events that match q, in index order, and the index at which to continue.
	// It may return no events before it reaches q.To, but never a part of those of one index. If
	// q.From is older than the history, the error is a *store.Error with CodeEventIndexCleared, even
	// if q asks for no events.
	//
	// Every event passed to Publish must be readable until it is cleared. ReadHistory may do I/O.
	// It is called concurrently, and never under a lock of this package.
	ReadHistory(q store.HistoryQuery) (events []*store.Event, next uint64, err error)
}

// source is a Source as the general hub reads it.
type source struct{ Source }

// Read implements hub.Source. A cleared history is no failure: the watcher just ends.
func (s source) Read(f *filter, q hub.Query) ([]*store.Event, uint64, error) {
	events, next, err := s.ReadHistory(store.HistoryQuery{From: q.From, To: q.To, Scope: f.scope, Events: q.Events, Bytes: q.Bytes})
	switch {
	case err == nil:
		return events, next, nil
	case asCleared(err) != nil:
		return nil, 0, ErrEnded
	}
	return nil, 0, fmt.Errorf("watch: read the history from index %d: %w", q.From, err)
}

// checkRetained returns an error if the history has cleared index from. It ignores the tail, which
// may reach further back: the result must be the same on every member and after a restart.
func (s source) checkRetained(from, last uint64) error {
	_, _, err := s.ReadHistory(store.HistoryQuery{From: from, To: from})
	if cleared := asCleared(err); cleared != nil {
		return &store.Error{Code: cleared.Code, Cause: cleared.Cause, Index: last}
	}
	if err != nil {
		return fmt.Errorf("watch: read the history at index %d: %w", from, err)
	}
	return nil
}

// asCleared returns err as a *store.Error if its code is CodeEventIndexCleared, and otherwise nil.
func asCleared(err error) *store.Error {
	var e *store.Error
	if errors.As(err, &e) && e.Code == store.CodeEventIndexCleared {
		return e
	}
	return nil
}
