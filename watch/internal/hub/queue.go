package hub

// Limits of a watcher's queue. A watcher that exceeds them catches up from the history.
const (
	QueueEvents = 256
	QueueBytes  = 4 << 20
)

// fits reports whether a queue may hold so much. A single event always fits, whatever its size.
func fits(events, bytes int) bool {
	return events == 1 || events <= QueueEvents && bytes <= QueueBytes
}

// action tells the reader how to proceed after take.
type action uint8

const (
	actionReturn  action = iota // return the event
	actionEnd                   // return ErrEnded
	actionCatchUp               // read a page of the history
	actionWait                  // wait for the waker
)

// take removes the oldest buffered event, if any, and returns the reader's next action. The rest
// of that event's index is then at the start of w.page, where only the reader can touch it. For
// actionWait it registers waker.
func (w *Watcher[E, F]) take(waker Waker) (e E, next action) {
	if len(w.page) > 0 {
		e = w.page[0]
		w.consume(1)
		return e, actionReturn
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	switch {
	case len(w.queue) > 0:
		return w.dequeueLocked(), actionReturn
	case w.done:
		return e, actionEnd
	case !w.live:
		return e, actionCatchUp
	}
	w.waker = waker
	return e, actionWait
}

// consume removes the first n events from the page. An empty page holds no memory, since a large
// index may have grown it.
func (w *Watcher[E, F]) consume(n int) {
	clear(w.page[:n])
	if w.page = w.page[n:]; len(w.page) == 0 {
		w.page = nil
	}
}

// dequeueLocked removes the oldest index from the queue. It returns the first of its events, and
// moves the others to the page.
func (w *Watcher[E, F]) dequeueLocked() E {
	e := w.queue[0]
	if len(w.queue) == 1 {
		w.queue, w.bytes = nil, 0
		return e
	}
	h := w.hub
	var none E
	w.queue[0], w.queue = none, w.queue[1:]
	w.bytes -= h.rules.Size(e)
	for index := h.rules.Index(e); len(w.queue) > 0 && h.rules.Index(w.queue[0]) == index; {
		w.page = append(w.page, w.queue[0])
		w.bytes -= h.rules.Size(w.queue[0])
		w.queue[0], w.queue = none, w.queue[1:]
	}
	if len(w.queue) == 0 {
		w.queue = nil
	}
	return e
}

// push queues the events of one index, whose size is bytes, and wakes the reader. It reports false
// if there is no room for all of them.
func (w *Watcher[E, F]) push(events []E, bytes int) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !fits(len(w.queue)+len(events), w.bytes+bytes) {
		return false
	}
	if len(events) == 1 {
		w.queue = append(w.queue, events[0]) // needs no call to copy
	} else {
		w.queue = append(w.queue, events...)
	}
	w.bytes += bytes
	w.wakeLocked()
	return true
}

// wakeLocked calls the registered waker, if any, and unregisters it.
func (w *Watcher[E, F]) wakeLocked() {
	if w.waker != nil {
		w.waker.Wake()
		w.waker = nil
	}
}

// setLive records that the hub now fills the queue.
func (w *Watcher[E, F]) setLive() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.live = true
}

// rewind makes the reader catch up from pos once it has emptied the queue.
func (w *Watcher[E, F]) rewind(pos uint64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.live, w.pos = false, pos
	w.wakeLocked()
}

// setDone records that the watcher was removed from the hub, and wakes the reader.
func (w *Watcher[E, F]) setDone(why endReason) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.live, w.done = false, true
	switch why {
	case endClosed:
		w.queue, w.bytes = nil, 0
	case endDropped:
		w.dropped = true
		if w.ended != nil {
			close(w.ended)
		}
	case endServed:
	}
	w.wakeLocked()
}
