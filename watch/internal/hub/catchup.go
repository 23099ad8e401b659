package hub

// A watcher catches up page by page. That bounds the time under the hub's lock and the memory held
// for a slow reader. A page exceeds these limits only to complete its last index.
const (
	PageEvents = 256
	PageBytes  = 64 << 10 // of keys and values in a page from the Source
)

// nearEvents is how many events of the tail a watcher may have left to read without lagging.
const nearEvents = 4 * PageEvents

// rareMatches is the most events that a watcher may find in a page of the tail for the Source to be cheaper.
// That has an index by key, but must read each event that it finds.
const rareMatches = 1

// Lagging reports whether the next event has to be found in the stored history, or far back in the
// tail. Poll is then slow, and a reader that serves many watchers should serve this one apart. Only
// the reader may call it.
func (w *Watcher[E, F]) Lagging() bool {
	w.mu.Lock()
	cheap := w.live || w.done || len(w.queue) > 0
	w.mu.Unlock()
	if cheap {
		return false
	}
	w.hub.mu.Lock()
	defer w.hub.mu.Unlock()
	i, inTail := w.hub.tail.find(w.pos)
	return !inTail || w.hub.tail.n-i > nearEvents
}

// NeedsPage reports whether Poll would read a page of past events. Only the reader may call it.
func (w *Watcher[E, F]) NeedsPage() bool {
	if len(w.page) > 0 {
		return false
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	return !w.live && !w.done && len(w.queue) == 0
}

// catchUp advances w by one page of the tail, or of the Source if the tail does not reach back far
// enough. It scans the last page and makes w live in one critical section, so no event can fall
// between the two. Only w's reader may call it.
func (h *Hub[E, F]) catchUp(w *Watcher[E, F]) error {
	var buf [PageEvents]E
	h.mu.Lock()
	defer h.mu.Unlock()
	if w.done {
		return nil // take reports that
	}
	i, ok := h.tail.find(w.pos)
	if !ok {
		err := h.readSourceLocked(w, false)
		if err == nil || w.done { // if it ended during the read, the Source may be closed
			return nil
		}
		h.endLocked(w, endDropped)
		return err
	}
	page := h.tail.page(i, buf[:])
	if h.tail.n-i > PageEvents {
		far, had := h.tail.n-i > nearEvents, len(w.page)
		h.mu.Unlock()
		served := w.scan(page)
		h.mu.Lock()
		if served {
			h.endLocked(w, endServed)
		} else if far && len(w.page)-had <= rareMatches && !w.done {
			_ = h.readSourceLocked(w, true) // the tail has the events too
		}
		return nil
	}
	if w.scan(page) {
		h.endLocked(w, endServed)
		return nil
	}
	h.goLiveLocked(w)
	return nil
}

// readSourceLocked advances w by one page of the Source. It releases h.mu during the read.
func (h *Hub[E, F]) readSourceLocked(w *Watcher[E, F], inTail bool) error {
	q := Query{From: w.pos, To: h.last, Events: 1, Bytes: PageBytes, InTail: inTail}
	if w.stream {
		q.Events = PageEvents
	}
	h.mu.Unlock()
	events, next, err := h.src.Read(&w.filter, q)
	h.mu.Lock()
	if err != nil {
		return err
	}
	w.page, w.pos = append(w.page, events...), next
	if !w.stream && len(events) > 0 {
		h.endLocked(w, endServed)
	}
	return nil
}

// scan advances w.pos over events, which are whole indexes, and appends the matching ones to
// w.page. It reports whether a long poll has found its index.
func (w *Watcher[E, F]) scan(events []E) (served bool) {
	rules := w.hub.rules
	for _, e := range events {
		index := rules.Index(e)
		if served && index >= w.pos {
			break
		}
		w.pos = index + 1
		if rules.Matches(&w.filter, e) {
			w.page = append(w.page, e)
			served = !w.stream
		}
	}
	return served
}
