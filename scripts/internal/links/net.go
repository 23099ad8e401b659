package links

import (
	"crypto/tls"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// Net holds the proxies of all members and the rules between them. It is safe for concurrent use.
//
// Lock order: Net.mu before conn.mu. No lock is taken while link.mu is held.
type Net struct {
	// TLS, makes the proxies terminate TLS on both sides, so that they can read the sender's ID. Set
	// it before the first call of Front.
	TLS *tls.Config

	current atomic.Pointer[state]
	wg      sync.WaitGroup

	mu     sync.Mutex
	layers map[*Layer]struct{}
	names  map[string]string // member names by ID; copied on write
	fronts map[string][]net.Listener
	conns  map[*conn]struct{}
	links  map[Pair]*link
	closed bool
}

// New returns a network without members.
func New() *Net {
	n := &Net{
		layers: map[*Layer]struct{}{}, names: map[string]string{}, fronts: map[string][]net.Listener{},
		conns: map[*conn]struct{}{}, links: map[Pair]*link{},
	}
	n.current.Store(newState(nil, nil, nil))
	return n
}

// Counts holds the statistics of one direction.
type Counts struct {
	Passed, Dropped, Held, Delayed int64 // bytes
	Reset, HalfOpen                int64 // connections reset, and closes not forwarded
}

// Affected returns a number that grows whenever a rule or Orphan affects traffic.
func (c Counts) Affected() int64 { return c.Dropped + c.Held + c.Delayed + c.Reset + c.HalfOpen }

// link is one direction between two members, over all connections.
type link struct {
	passed, dropped, held, delayed, reset, halfOpen atomic.Int64

	mu   sync.Mutex
	free time.Time // with Rule.Rate: when the queued bytes will have been sent
}

// Front starts a proxy at the address listen for a member that listens at target. A member may have
// several.
func (n *Net) Front(member, listen, target string) error {
	l, err := net.Listen("tcp", listen)
	if err != nil {
		return fmt.Errorf("links: %w", err)
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.closed {
		return errors.Join(net.ErrClosed, l.Close())
	}
	n.fronts[member] = append(n.fronts[member], l)
	n.changeLocked()
	n.wg.Go(func() { n.accept(member, l, target) })
	return nil
}

func (n *Net) accept(member string, l net.Listener, target string) {
	for {
		client, err := l.Accept()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil {
			time.Sleep(10 * time.Millisecond) // probably out of file descriptors
			continue
		}
		c := newConn(n, member, target, client.(*net.TCPConn))
		n.mu.Lock()
		if n.closed {
			n.mu.Unlock()
			c.reset()
			return
		}
		n.conns[c] = struct{}{}
		n.wg.Go(c.run)
		n.mu.Unlock()
	}
}

func (n *Net) forget(c *conn) {
	n.mu.Lock()
	defer n.mu.Unlock()
	delete(n.conns, c)
}

// AddNames adds to the map from member IDs to names.
func (n *Net) AddNames(ids map[string]string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	names := maps.Clone(n.names)
	maps.Copy(names, ids)
	if !maps.Equal(names, n.names) {
		n.names = names
		n.changeLocked()
	}
}

// AddLayer adds a layer of rules. The returned function removes it, and may be called more than once.
func (n *Net) AddLayer(l Layer) (remove func()) {
	l = maps.Clone(l)
	n.mu.Lock()
	defer n.mu.Unlock()
	n.layers[&l] = struct{}{}
	n.changeLocked()
	return func() {
		n.mu.Lock()
		defer n.mu.Unlock()
		if _, ok := n.layers[&l]; ok {
			delete(n.layers, &l)
			n.changeLocked()
		}
	}
}

// changeLocked recomputes the rules and applies them to the open connections.
func (n *Net) changeLocked() {
	old := n.current.Load()
	n.current.Store(newState(n.layers, n.names, slices.Collect(maps.Keys(n.fronts))))
	close(old.changed)
	for c := range n.conns {
		c.applyRules()
	}
}

// Orphan silently drops all further traffic on the existing connections between two members, like a
// middlebox that has lost its state. New connections work. It returns the number of connections
// affected.
func (n *Net) Orphan(a, b string) int {
	n.mu.Lock()
	defer n.mu.Unlock()
	found := 0
	for c := range n.conns {
		from := n.names[c.sender()]
		if (from == a && c.member == b) || (from == b && c.member == a) {
			c.orphan.Store(true)
			found++
		}
	}
	return found
}

// Counts returns the statistics of one direction.
func (n *Net) Counts(p Pair) Counts {
	l := n.link(p)
	return Counts{
		Passed: l.passed.Load(), Dropped: l.dropped.Load(), Held: l.held.Load(), Delayed: l.delayed.Load(),
		Reset: l.reset.Load(), HalfOpen: l.halfOpen.Load(),
	}
}

func (n *Net) link(p Pair) *link {
	n.mu.Lock()
	defer n.mu.Unlock()
	l := n.links[p]
	if l == nil {
		l = &link{}
		n.links[p] = l
	}
	return l
}

// Close closes all proxies and connections, and waits for their goroutines.
func (n *Net) Close() {
	n.mu.Lock()
	n.closed = true
	for _, fronts := range n.fronts {
		for _, l := range fronts {
			_ = l.Close()
		}
	}
	for c := range n.conns {
		c.reset()
	}
	n.mu.Unlock()
	n.wg.Wait()
}
