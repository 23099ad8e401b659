package watch

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"sync"
	"testing"
	"time"
	"unsafe"

	"github.com/witan-kv/witan/store"
)

// change returns the event of a write to key.
func change(index uint64, key string) *store.Event {
	return &store.Event{
		Action: store.ActionSet,
		Index:  index,
		Node:   &store.Node{Key: store.ParseKey(key), Value: "v", CreatedIndex: index, ModifiedIndex: index},
	}
}

// largeChange returns the event of a write of size bytes to key.
func largeChange(index uint64, key string, size int) *store.Event {
	e := change(index, key)
	e.Node.Value = string(make([]byte, size))
	return e
}

// refresh returns the event of a TTL refresh of key.
func refresh(index uint64, key string) *store.Event {
	e := change(index, key)
	e.Refresh = true
	return e
}

// removal returns the event of deleting the directory key with the nodes gone
// below it.
func removal(index uint64, key string, gone ...string) *store.Event {
	e := change(index, key)
	e.Action = store.ActionDelete
	e.Node.Dir = true
	e.Node.Value = ""
	setRemoved(e, func(k store.Key) bool { return slices.Contains(gone, k.String()) })
	return e
}

// setRemoved sets the unexported function behind e.Removed. Making every case with real writes
// would be slow; TestWithAStore shows that a store's events behave the same.
func setRemoved(e *store.Event, removed func(store.Key) bool) {
	f := reflect.ValueOf(e).Elem().FieldByName("removed")
	*(*func(store.Key) bool)(unsafe.Pointer(f.UnsafeAddr())) = removed
}

// history is a Source in memory.
type history struct {
	mu     sync.Mutex
	events []*store.Event // by index
	oldest uint64
	page   int // most events looked at in a call, if not 0
	asked  int // number of calls
	err    error
}

func (h *history) ReadHistory(q store.HistoryQuery) (found []*store.Event, next uint64, err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.asked++
	if h.err != nil {
		return nil, 0, h.err
	}
	if q.From < h.oldest {
		return nil, 0, clearedError(h.oldest, q.From)
	}
	next = q.From
	looked, bytes := 0, 0
	i, _ := slices.BinarySearchFunc(h.events, q.From, func(e *store.Event, x uint64) int {
		return cmp.Compare(e.Index, x)
	})
	for ; i < len(h.events) && h.events[i].Index <= q.To; i++ {
		if len(found) >= q.Events || h.page > 0 && looked == h.page {
			return found, next, nil
		}
		looked++
		if e := h.events[i]; q.Scope.Includes(e) {
			bytes += len(e.Node.Key.String()) + len(e.Node.Value)
			if len(found) > 0 && bytes > q.Bytes {
				return found, next, nil
			}
			found = append(found, e)
		}
		next = h.events[i].Index + 1
	}
	return found, max(q.From, q.To+1), nil
}

// clearedError returns a Source's error for an index before its history.
func clearedError(oldest, want uint64) *store.Error {
	return &store.Error{
		Code:  store.CodeEventIndexCleared,
		Cause: fmt.Sprintf("the requested history has been cleared [%d/%d]", oldest, want),
	}
}

// add records events; they need not come in order.
func (h *history) add(events ...*store.Event) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, e := range events {
		i := len(h.events)
		for i > 0 && h.events[i-1].Index > e.Index {
			i--
		}
		h.events = slices.Insert(h.events, i, e)
	}
}

// clearBelow clears the history below oldest.
func (h *history) clearBelow(oldest uint64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.oldest = max(h.oldest, oldest)
}

func (h *history) calls() int {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.asked
}

// fixture is the hub of one group, with its history.
type fixture struct {
	*Hub
	history *history
}

func newFixture(tailBytes int) *fixture {
	past := &history{}
	return &fixture{Hub: NewHub(past, 0, tailBytes), history: past}
}

// commit records events and publishes them, as a replica does.
func (s *fixture) commit(events ...*store.Event) {
	s.history.add(events...)
	s.Publish(events[len(events)-1].Index, events...)
}

func (s *fixture) mustWatch(t testing.TB, key string, opts ...func(*Request)) *Watcher {
	t.Helper()
	req := Request{Key: store.ParseKey(key)}
	for _, o := range opts {
		o(&req)
	}
	w, err := s.Watch(req)
	if err != nil {
		t.Fatalf("watch %+v: %v", req, err)
	}
	return w
}

func recursive(r *Request) { r.Recursive = true }
func stream(r *Request)    { r.Stream = true }
func from(index uint64) func(*Request) {
	return func(r *Request) { r.From = index }
}

// nonBlocking is a context that is done but has no error. With it, Next returns nil,
// nil instead of waiting.
type nonBlocking struct{ context.Context }

func (nonBlocking) Done() <-chan struct{} {
	c := make(chan struct{})
	close(c)
	return c
}

// drain returns the indexes of all events that w has now, and whether it ended.
func drain(t testing.TB, w *Watcher) (got []uint64, ended bool) {
	t.Helper()
	for {
		e, err := w.Next(nonBlocking{context.Background()})
		switch {
		case errors.Is(err, ErrEnded):
			return got, true
		case err != nil:
			t.Fatalf("next: %v", err)
		case e == nil:
			return got, false
		}
		got = append(got, e.Index)
	}
}

// expect drains w and compares the indexes of its events, and whether it has ended.
func expect(t testing.TB, w *Watcher, ended bool, want ...uint64) {
	t.Helper()
	got, over := drain(t, w)
	if !slices.Equal(got, want) || over != ended {
		t.Fatalf("got %v, ended %v; want %v, ended %v", got, over, want, ended)
	}
}

func closed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

// deadline returns a context that bounds a wait.
func deadline(t testing.TB) context.Context {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	t.Cleanup(cancel)
	return ctx
}
