package fdlimit

import (
	"cmp"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"
)

// Intervals at which a Budget counts the open files.
const (
	busyInterval = 250 * time.Millisecond // while more than half of the limit is in use
	idleInterval = 2 * time.Second
)

// Budget shares out the file descriptors of the process. The member takes what it needs, which grows with
// its tables; clients have the rest. When that becomes less, the newest connections are ended.
type Budget struct {
	limit  func() (int, error) // how many files may be open
	open   func() (int, error) // how many are, those of clients too
	groups int
	slots  Slots
	log    zerolog.Logger

	reserve atomic.Int64 // kept from clients

	mu       sync.Mutex
	clients  map[*limitedConn]uint64 // those connected, by when they came
	accepted uint64
}

// NewBudget returns the budget of a member with that many raft groups. It never admits more clients
// than there are slots.
func NewBudget(slots Slots, groups int, log zerolog.Logger) *Budget {
	b := &Budget{
		limit: Max, open: openFiles, groups: groups, log: log,
		slots: slots, clients: map[*limitedConn]uint64{},
	}
	b.reserve.Store(Reserved)
	b.rebalance()
	return b
}

// Listen returns l with its connections counted and, if need be, ended.
func (b *Budget) Listen(l net.Listener) net.Listener {
	limited := b.slots.wrap(l)
	limited.reserved = func() int { return int(b.reserve.Load()) }
	limited.onAccept, limited.onClose = b.add, b.remove
	return limited
}

func (b *Budget) add(c *limitedConn) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.accepted++
	b.clients[c] = b.accepted
}

func (b *Budget) remove(c *limitedConn) {
	b.mu.Lock()
	defer b.mu.Unlock()
	delete(b.clients, c)
}

// connected returns how many clients there are. More slots may be taken: each
// listener holds one while it waits for the next client.
func (b *Budget) connected() int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return len(b.clients)
}

// Run looks again and again, until done is closed.
func (b *Budget) Run(done <-chan struct{}) {
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		select {
		case <-timer.C:
			timer.Reset(b.rebalance())
		case <-done:
			return
		}
	}
}

// rebalance reckons what is left for clients, ends those who are too many, and returns when to look again.
func (b *Budget) rebalance() time.Duration {
	limit, err := b.limit()
	open, openErr := b.open()
	if err != nil || openErr != nil {
		return idleInterval // as before
	}
	clients := b.connected()
	reserve := reserveFor(max(open-clients, 0), b.groups)
	b.reserve.Store(int64(reserve))
	if ended := b.evict(clients - max(limit-reserve, 0)); ended > 0 {
		b.log.Warn().Int("limit", limit).Int("needed", reserve).Int("ended", ended).
			Msg("connections of clients are ended, because the member needs their file descriptors; raise the limit (ulimit -n, LimitNOFILE=)")
	}
	if open > limit/2 {
		return busyInterval
	}
	return idleInterval
}

// evict ends the newest connections, so many of them, and returns how many it had not ended before. Each looks as if its client
// had nothing more to say: what was asked is answered, and a watch ends.
func (b *Budget) evict(n int) (ended int) {
	if n <= 0 {
		return 0
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	newest := make([]*limitedConn, 0, len(b.clients))
	for c := range b.clients {
		newest = append(newest, c)
	}
	slices.SortFunc(newest, func(x, y *limitedConn) int { return cmp.Compare(b.clients[y], b.clients[x]) })
	for _, c := range newest[:min(n, len(newest))] {
		if !c.evicted {
			c.evicted = true
			ended++
			c.closeRead()
		}
	}
	return ended
}
