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

// Budget divides the file descriptors of the process between the member and its clients. The
// member's need grows with its tables, and clients get the rest. When the rest shrinks, the newest
// connections are evicted. It is safe for concurrent use.
type Budget struct {
	limit  func() (int, error) // how many files may be open
	open   func() (int, error) // how many are open, including client connections
	groups int
	slots  Slots
	log    zerolog.Logger

	reserve atomic.Int64 // descriptors that clients may not use

	mu       sync.Mutex
	clients  map[*limitedConn]uint64 // open connections, with their sequence numbers
	accepted uint64
}

// NewBudget returns the budget of a member with that many stores. It never admits more clients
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

// Listen returns a listener whose connections count against the budget and may be evicted.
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

// Run keeps the budget up to date until done is closed.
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

// rebalance recomputes the reserve, evicts excess clients and returns the time until the next call.
func (b *Budget) rebalance() time.Duration {
	limit, err := b.limit()
	open, openErr := b.open()
	if err != nil || openErr != nil {
		return idleInterval // keep the current reserve
	}
	clients := b.connected()
	reserve := reserveFor(max(open-clients, 0), b.groups)
	b.reserve.Store(int64(reserve))
	if evicted := b.evict(clients - max(limit-reserve, 0)); evicted > 0 {
		b.log.Warn().Int("limit", limit).Int("needed", reserve).Int("ended", evicted).
			Msg("connections of clients are ended, because the member needs their file descriptors; raise the limit (ulimit -n, LimitNOFILE=)")
	}
	if open > limit/2 {
		return busyInterval
	}
	return idleInterval
}

// evict shuts down reading on the n newest connections, and returns how many of them were not
// evicted before. The server sees EOF: it responds to pending requests and ends watches.
func (b *Budget) evict(n int) (evicted int) {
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
			evicted++
			c.closeRead()
		}
	}
	return evicted
}
