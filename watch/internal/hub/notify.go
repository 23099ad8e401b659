package hub

// notifyLocked queues events, which are all those of index, for the live watchers that want them.
func (h *Hub[E, F]) notifyLocked(index uint64, events []E) {
	if len(events) > 1 {
		for w, s := range h.shareLocked(index, events) {
			h.deliverLocked(w, index, s.events, s.bytes)
		}
		return
	}
	if h.matching = h.live.AppendMatching(h.matching[:0], events[0]); len(h.matching) == 0 {
		return
	}
	size := h.rules.Size(events[0])
	for _, w := range h.matching {
		if index >= w.pos {
			h.stats.Notified++
			h.deliverLocked(w, index, events, size)
		}
	}
	clear(h.matching)
}

// share is the part of an index's events that one watcher wants.
type share[E any] struct {
	events []E
	bytes  int
}

// shareLocked collects each live watcher's share of events. They are queued only when they are
// complete, or a reader could take a part for the whole. A watcher whose share outgrows a queue
// catches up instead, so a huge index costs the publisher no more than one queue per watcher.
func (h *Hub[E, F]) shareLocked(index uint64, events []E) map[*Watcher[E, F]]share[E] {
	shares := map[*Watcher[E, F]]share[E]{}
	for _, e := range events {
		h.matching = h.live.AppendMatching(h.matching[:0], e)
		size := h.rules.Size(e)
		for _, w := range h.matching {
			if index < w.pos {
				continue
			}
			h.stats.Notified++
			s := shares[w]
			if s.bytes += size; fits(len(s.events)+1, s.bytes) {
				s.events = append(s.events, e)
				shares[w] = s
			} else {
				delete(shares, w)
				h.rewindLocked(w, index)
			}
		}
		clear(h.matching)
	}
	return shares
}

// deliverLocked queues events, which are all that w wants of index, or makes w catch up from index.
func (h *Hub[E, F]) deliverLocked(w *Watcher[E, F], index uint64, events []E, bytes int) {
	switch {
	case !w.push(events, bytes):
		h.rewindLocked(w, index)
	case !w.stream:
		h.endLocked(w, endServed)
	}
}
