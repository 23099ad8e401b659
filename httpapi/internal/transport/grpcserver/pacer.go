package grpcserver

import (
	"container/list"
	"context"
	"maps"
	"math/bits"
	"slices"
	"sync"
	"time"
)

// One write can wake thousands of watchers, and encoding a copy for each is much faster than sending it. So a large
// message of a stream needs a turn before it is encoded, and keeps the turn until it has been written. The turns share
// a window of bytes.
//
// In a single queue, slow readers would fill the window and delay everybody. So there is a lane for each size of
// message, and a second one for the streams that lag. Each lane is served from both ends. The lanes divide the window by
// dynamic thresholds, as clients do in package admission: a lane may hold laneFactor times what is still free. A lone
// lane therefore gets most of the window, and yet another lane finds room at once.
//
// A stream's first message does not show whether it is slow, so a dozen slow streams can fill the lane of the prompt
// ones. A prompt stream that finds its lane full therefore borrows its turn from the free heap, outside the window. Streams
// that lag never borrow, so slow readers use that memory once, and then leave it to the others.
//
// Invariants:
//   - The lanes exceed the window only by the turn that a lane gets because it has no other, or only overdue ones.
//   - A stream that does not lag has at most one turn in the lanes of such streams.
//   - No message in a lane's queue fits.
//
// Rejected designs:
//   - Ending a turn after a fixed time bounds only the rate of new copies. Over a slow link they still pile up.
//   - Serving small messages or prompt streams first would starve the others for as long as an overload lasts.
//   - Sharing one encoding does not help watchers at different revisions, and lets all of them fill their sockets at once.
//   - Judging connections instead of streams would make all clients of a gateway lag with the slowest.

const (
	// minPaced is the size from which a message of a stream needs a turn. Lease renewals and most events are smaller.
	minPaced = 4 << 10

	// laneFactor gives a lone lane four fifths of the window.
	laneFactor = 4

	// freePerBorrowed is how much of the heap must be free for each borrowed byte. A burst fills all borrowed turns
	// at once, so a larger share delays small events (the benchmark's slow-bystander).
	freePerBorrowed = 8

	// promptTurn is the longest turn after which a stream does not count as lagging.
	promptTurn = 250 * time.Millisecond
)

// pacer gives out the turns of a server. It is safe for concurrent use.
type pacer struct {
	window   int
	freeHeap func() int // in bytes

	mu       sync.Mutex // only the lock of freeHeap is taken under it
	lanes    map[laneKey]*lane
	borrowed lane // the turns outside the window; its queue stays empty
	used     int  // the weight of the turns in the window
	waiting  int  // turns in the queues
}

func newPacer(windowBytes int, freeHeap func() int) *pacer {
	return &pacer{window: windowBytes, freeHeap: freeHeap, lanes: map[laneKey]*lane{}}
}

type laneKey struct {
	weight  int
	lagging bool
}

type lane struct {
	used   int       // the weight of its turns that have begun and not ended
	recent int       // its turns that are not overdue
	queue  list.List // of *turn

	newestIsNext bool
}

// nextInQueue alternates between the oldest and the newest turn. A stream's first message does not show whether it is
// slow, so a burst for hundreds of dead watchers can fill the queue, and a later message must not wait for all of them.
// The oldest still gets every second turn, so nothing starves.
func (l *lane) nextInQueue() *turn {
	if l.newestIsNext {
		return l.queue.Back().Value.(*turn)
	}
	return l.queue.Front().Value.(*turn)
}

// pacedStream is the pacer's record of a call. pacer.mu guards it.
type pacedStream struct {
	turns int   // that have begun and not ended
	slow  bool  // its last message with a turn took longer than promptTurn
	next  *turn // in a queue

	call *Call // never changes
}

// lags reports whether a further message may stay unsent for long. A stream's first message is presumed not to.
func (s *pacedStream) lags() bool { return s.slow || s.turns > 0 }

// turn is one message's share of the window. It is also the pool of that message's buffer, so it learns when the
// message has been written or dropped. pacer.mu guards the fields from lane on.
type turn struct {
	*unsent
	pacer  *pacer
	stream *pacedStream
	weight int

	lane    *lane
	place   *list.Element // in lane.queue, then in unsent.turns; nil after the end
	ready   chan struct{} // closed when a turn begins that had to wait
	began   time.Time
	overdue bool
}

// await returns the turn of a message of size bytes, or the error of ctx. The caller must get one buffer from it,
// or cancel it.
func (p *pacer) await(ctx context.Context, u *unsent, s *pacedStream, size int) (*turn, error) {
	t := &turn{unsent: u, pacer: p, stream: s, weight: p.weigh(size)}
	p.mu.Lock()
	if l := p.roomLocked(t, size); l != nil {
		p.beginLocked(l, t)
		p.mu.Unlock()
		return t, nil
	}
	t.ready = make(chan struct{})
	p.enqueueLocked(t)
	p.mu.Unlock()

	select {
	case <-t.ready:
		return t, nil
	case <-ctx.Done():
		t.cancel()
		return nil, ctx.Err()
	}
}

// weigh rounds a size up to a power of two, as the pool of buffers does. One huge message cannot fill the window.
func (p *pacer) weigh(size int) int { return min(1<<bits.Len(uint(size-1)), p.window/4) }

// laneLocked returns the lane in which t belongs now.
func (p *pacer) laneLocked(t *turn) *lane {
	key := laneKey{t.weight, t.stream.lags()}
	l := p.lanes[key]
	if l == nil {
		l = new(lane)
		p.lanes[key] = l
	}
	return l
}

// roomLocked returns the lane in which the turn of a new message can begin at once, or nil.
func (p *pacer) roomLocked(t *turn, size int) *lane {
	if l := p.laneLocked(t); p.fitsLocked(l, t) { // then its queue is empty, because all of a lane's turns weigh the same
		return l
	}
	isHuge := size > t.weight // its weight understates its memory
	if t.stream.lags() || isHuge || (p.borrowed.used+t.weight)*freePerBorrowed > p.freeHeap() {
		return nil
	}
	return &p.borrowed
}

// fitsLocked reports whether t may begin in l. Every lane can have one recent turn, so that none stands still.
func (p *pacer) fitsLocked(l *lane, t *turn) bool {
	free := p.window - p.used - t.weight
	return l.recent == 0 || l.used+t.weight <= laneFactor*free
}

func (p *pacer) enqueueLocked(t *turn) {
	t.lane = p.laneLocked(t)
	t.place = t.lane.queue.PushBack(t)
	t.stream.next = t
	p.waiting++
}

func (p *pacer) dequeueLocked(t *turn) {
	t.lane.queue.Remove(t.place)
	t.place = nil
	t.stream.next = nil
	p.waiting--
}

func (p *pacer) beginLocked(l *lane, t *turn) {
	t.lane = l
	t.place = t.unsent.turns.PushBack(t)
	t.began = time.Now()
	t.stream.turns++
	l.recent++
	p.countLocked(t, t.weight)
}

// countLocked adds to the weight that t's lane holds of the window, or has borrowed.
func (p *pacer) countLocked(t *turn, weight int) {
	t.lane.used += weight
	if t.lane == &p.borrowed {
		t.unsent.borrowed.Add(int64(weight))
	} else {
		p.used += weight
	}
}

// dispatchLocked begins the waiting turns that fit.
func (p *pacer) dispatchLocked() {
	if p.waiting == 0 {
		return
	}
	for _, l := range p.lanes {
		for l.queue.Len() > 0 {
			t := l.nextInQueue()
			if !p.fitsLocked(l, t) {
				break
			}
			l.newestIsNext = !l.newestIsNext
			p.dequeueLocked(t)
			p.beginLocked(l, t)
			close(t.ready)
		}
	}
}

// Get implements mem.BufferPool.
func (t *turn) Get(size int) *[]byte { return t.unsent.get(size, true) }

// Put implements mem.BufferPool.
func (t *turn) Put(b *[]byte) {
	defer t.unsent.Put(b) // last, because it takes into account what the connection has borrowed
	p := t.pacer
	p.mu.Lock()
	defer p.mu.Unlock()
	t.stream.slow = time.Since(t.began) > promptTurn
	p.endLocked(t)
	p.dispatchLocked()
}

// cancel ends a turn that has no buffer, or its wait.
func (t *turn) cancel() {
	p := t.pacer
	p.mu.Lock()
	defer p.mu.Unlock()
	if t.stream.next == t {
		p.dequeueLocked(t)
	}
	p.endLocked(t)
	p.dispatchLocked()
}

// endLocked ends a turn, unless it has not begun or has been abandoned. dispatchLocked must follow.
func (p *pacer) endLocked(t *turn) {
	if t.place == nil {
		return
	}
	t.unsent.turns.Remove(t.place)
	t.place = nil
	if !t.overdue {
		t.lane.recent--
	}
	p.countLocked(t, -t.weight)

	s := t.stream
	s.turns--
	if next := s.next; next != nil && !s.lags() { // it has caught up, so it leaves the lane of those that lag
		p.dequeueLocked(next)
		p.enqueueLocked(next)
	}
}

// abandon ends the turns whose buffers grpc-go may never return: those of s, or of the whole connection if s is nil.
func (p *pacer) abandon(u *unsent, s *pacedStream) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for e := u.turns.Front(); e != nil; {
		t := e.Value.(*turn)
		e = e.Next()
		if s == nil || t.stream == s {
			p.endLocked(t)
		}
	}
	p.dispatchLocked()
}

// markOverdue marks the turns of a connection that have lasted for timeout, and returns their streams. They may
// belong to unread streams of a gateway. A member can free those only by closing a connection that other clients need, so
// their lane moves on without them.
func (p *pacer) markOverdue(u *unsent, timeout time.Duration) (streams []*pacedStream) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for e := u.turns.Front(); e != nil; e = e.Next() {
		t := e.Value.(*turn)
		if !t.overdue && time.Since(t.began) >= timeout {
			t.overdue = true
			t.lane.recent--
		}
		if t.overdue {
			streams = append(streams, t.stream)
		}
	}
	p.dispatchLocked()
	return streams
}

// blockers returns those of the stalled connections that keep messages waiting, in their own lane or by what they take from
// other lanes. Together they must hold nearly all of their lane. On a congested link, half of the connections may be waiting
// for a retransmission at any time, and closing them would only add to the congestion.
func (p *pacer) blockers(stalled []*unsent) []*unsent {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.waiting == 0 {
		return nil
	}
	holders, held := map[*lane][]*unsent{}, map[*lane]int{}
	for _, u := range stalled {
		for e := u.turns.Front(); e != nil; e = e.Next() {
			if t := e.Value.(*turn); time.Since(t.began) >= stallPatience { // a healthy connection may be quiet too
				holders[t.lane] = append(holders[t.lane], u)
				held[t.lane] += t.weight
			}
		}
	}
	found := map[*unsent]bool{}
	for l, weight := range held {
		isBlocked := weight >= l.used-l.used/8
		isInTheWay := l.queue.Len() > 0 || weight >= p.window/8
		if !isBlocked || !isInTheWay {
			continue
		}
		for _, u := range holders[l] {
			found[u] = true
		}
	}
	return slices.Collect(maps.Keys(found))
}
