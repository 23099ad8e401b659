package flatwatch

import (
	"sync"
	"sync/atomic"

	"go.etcd.io/etcd/api/v3/mvccpb"

	"github.com/witan-kv/witan/store/flat"
	"github.com/witan-kv/witan/watch/internal/hub"
)

const (
	// inlineWatchers is the most watchers that the apply goroutine notifies itself. For so few, that
	// is cheaper than to start a goroutine.
	inlineWatchers = 32
	// backlogBytes bounds the events that wait for the publishing goroutine. Beyond it they are
	// dropped, and watchers read them from the history.
	backlogBytes = 32 << 20
	// With more than replayWatchers, it is cheaper to read a gap of up to replayRevisions once and to
	// publish it, than to send each watcher to the history.
	replayWatchers, replayRevisions = 2048, 1024
)

// publisher takes events from the apply goroutine to the hub. With many watchers it does so on
// another goroutine, which runs while there is a backlog.
type publisher struct {
	hub      *hub.Hub[event, filter]
	store    *flat.Store
	watchers atomic.Int64

	mu      sync.Mutex
	backlog backlog
	busy    bool    // a goroutine delivers the backlog
	spare   []event // the empty array of a delivered backlog
}

// backlog is what the hub has not been told yet.
type backlog struct {
	skipTo uint64  // if not 0, the events up to this revision are only in the history
	events []event // all that follow
	bytes  int
}

// add appends the events up to revision to the backlog. Without events, they are only in the history.
func (p *publisher) add(revision uint64, events []*mvccpb.Event) {
	p.mu.Lock()
	defer p.mu.Unlock()
	b := &p.backlog
	if len(events) == 0 || b.bytes > backlogBytes || p.watchers.Load() == 0 {
		clear(b.events)
		*b = backlog{skipTo: revision, events: b.events[:0]}
		return
	}
	for _, e := range events {
		published := newEvent(e)
		b.events = append(b.events, published)
		b.bytes += rules{}.Size(published)
	}
}

// flush delivers the backlog, or sees to it that another goroutine does.
func (p *publisher) flush() {
	p.mu.Lock()
	idle := !p.busy && !p.backlog.empty()
	p.busy = p.busy || idle
	p.mu.Unlock()
	switch {
	case !idle:
	case p.watchers.Load() <= inlineWatchers:
		p.deliver()
	default:
		go p.deliver()
	}
}

func (b *backlog) empty() bool { return b.skipTo == 0 && len(b.events) == 0 }

// deliver passes the backlog to the hub until there is none.
func (p *publisher) deliver() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for !p.backlog.empty() {
		b := p.backlog
		p.backlog = backlog{events: p.spare}
		p.mu.Unlock()
		if b.skipTo != 0 {
			p.replay(b.skipTo)
			p.hub.Skip(b.skipTo)
		}
		if len(b.events) > 0 {
			p.hub.Publish(b.events[len(b.events)-1].revision(), b.events...)
			clear(b.events)
		}
		p.mu.Lock()
		p.spare = b.events[:0]
	}
	p.busy = false
}

// replay publishes the revisions up to last from the history, if that pays. It may stop early.
func (p *publisher) replay(last uint64) {
	if p.watchers.Load() <= replayWatchers {
		return
	}
	for from := p.hub.Last() + 1; from <= last && last-from < replayRevisions; {
		stored, next, err := p.store.Events(flat.EventQuery{Key: []byte{0}, RangeEnd: []byte{0}, From: int64(from), To: int64(last)})
		if err != nil || uint64(next) <= from {
			return // each watcher meets the error itself
		}
		events := make([]event, len(stored))
		for i, e := range stored {
			events[i] = newEvent(e)
		}
		from = uint64(next)
		p.hub.Publish(from-1, events...)
	}
}
