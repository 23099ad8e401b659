package raftgroup

// Observer sees every change of a group's store. Its functions run on the apply path, so they must not block.
type Observer struct {
	// Applied gets an entry, which it must not keep, and the store's hash after it. changes is false for
	// an entry that has only advanced the clock.
	Applied func(raftIndex, hash uint64, entry []byte, changes bool)
	// Replaced is called before and after a snapshot replaces the store's content.
	Replaced func()
}

// SetObserver replaces the group's Observer. nil removes it. A snapshot that is taken after the call has all
// entries that o does not see.
func (g *Group) SetObserver(o *Observer) { g.observer.Store(o) }

// observeEntry reports the entry that was just applied.
func (m *stateMachine[C, R]) observeEntry(entryIndex uint64, entry []byte, commands []C) {
	o := m.g.observer.Load()
	if o == nil {
		return
	}
	_, index, hash := m.g.Store.Digest()
	changes := index != m.observedIndex // an advance may have expired keys
	for i := 0; i < len(commands) && !changes; i++ {
		_, changes = m.machine.Codec.Envelope(&commands[i])
	}
	m.observedIndex = index
	o.Applied(entryIndex, hash, entry, changes)
}

func (g *Group) observeSnapshot() {
	if o := g.observer.Load(); o != nil {
		o.Replaced()
	}
}
