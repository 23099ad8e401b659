// Package refcount has a map whose values exist only while they are in use.
package refcount

import "sync"

// Map holds one value for each key that is in use, so its size is bounded by the number of its users. The zero Map
// is ready, and is safe for concurrent use.
type Map[K comparable, V any] struct {
	mu      sync.Mutex // no other lock is taken under it
	entries map[K]entry[V]
}

type entry[V any] struct {
	value V
	users int
}

// Acquire returns the value of key, which create makes for the first user. create must not block. The caller must
// call Release.
func (m *Map[K, V]) Acquire(key K, create func() V) V {
	m.mu.Lock()
	defer m.mu.Unlock()
	e, found := m.entries[key]
	if !found {
		e.value = create()
	}
	if m.entries == nil {
		m.entries = map[K]entry[V]{}
	}
	e.users++
	m.entries[key] = e
	return e.value
}

// Release ends one use of key, and reports whether it was the last.
func (m *Map[K, V]) Release(key K) (last bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	e := m.entries[key]
	e.users--
	if e.users == 0 {
		delete(m.entries, key)
		return true
	}
	m.entries[key] = e
	return false
}
