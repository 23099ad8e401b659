// Package memnet is a TCP network in memory, whose links can be slow or cut.
//
// Its goroutines wait only on channels and timers, so it runs on the fake clock of testing/synctest.
package memnet

import (
	"cmp"
	"context"
	"net"
	"net/netip"
	"os"
	"slices"
	"sync"
	"syscall"
	"time"
)

// MinDelay is the delay of a link that asks for less. Without a delay, hosts that keep each other busy
// would never let a fake clock advance.
const MinDelay = time.Millisecond

// Link is the state of the way from one host to another. The zero Link is healthy.
type Link struct {
	Delay          time.Duration
	BytesPerSecond int  // shared by all connections; 0 means no limit
	Cut            bool // data and new connections wait, as TCP's do, and nobody is told
	Firewall       Firewall
	MTU            int // a larger write stops its connection, as if the network lost large packets; 0 means no limit
}

// Firewall says which of the connections that one host opens to another are cut, in both their directions.
// The connections that the other host opens pass.
type Firewall int

// The firewalls. The zero Firewall cuts nothing.
const (
	DropNew Firewall = iota + 1 // open connections go on, as with ufw or a security group
	DropAll
	Reject // open connections are reset and new ones refused, as when a process or its proxy has ended
)

// way is a Link in use.
type way struct {
	Link
	busyUntil time.Time // when the data written so far has left
	heals     int       // how often the network was healed
	resets    int       // how often Reject has ended the connections that were opened on this way
}

func (w *way) dropsNew() bool { return w.Firewall == DropNew || w.Firewall == DropAll }

// arrival returns when n bytes that are written now arrive.
func (w *way) arrival(n int) time.Time {
	sent := time.Now()
	if w.BytesPerSecond > 0 {
		if w.busyUntil.After(sent) {
			sent = w.busyUntil
		}
		sent = sent.Add(time.Duration(n) * time.Second / time.Duration(w.BytesPerSecond))
		w.busyUntil = sent
	}
	return sent.Add(max(w.Delay, MinDelay))
}

// Network connects hosts, which are IP addresses. It is safe for concurrent use.
type Network struct {
	mu        sync.Mutex // guards the network and all its connections; nothing waits under it
	listeners map[netip.AddrPort]*listener
	ways      map[[2]netip.Addr]*way
	vacant    map[netip.Addr]bool
	gateways  map[netip.Addr]netip.Addr // see Masquerade
	lastPort  uint16
	relinked  signal
}

// New returns a network with healthy links.
func New() *Network {
	return &Network{
		listeners: map[netip.AddrPort]*listener{}, ways: map[[2]netip.Addr]*way{},
		vacant: map[netip.Addr]bool{}, gateways: map[netip.Addr]netip.Addr{},
	}
}

// SetVacant sets whether new connections to a host wait, as they do when no machine has its address.
func (n *Network) SetVacant(host netip.Addr, vacant bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.vacant[host] = vacant
	n.relinked.raise()
}

// Masquerade makes listeners see a gateway as the source of a host's new connections.
func (n *Network) Masquerade(host, gateway netip.Addr) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.gateways[host] = gateway
}

// SetLink changes the way from one host to another, also for open connections. The way back stays.
func (n *Network) SetLink(from, to netip.Addr, l Link) {
	n.mu.Lock()
	defer n.mu.Unlock()
	w := n.wayLocked(from, to)
	w.Link = l
	if l.Firewall == Reject {
		w.resets++
	}
	n.relinked.raise()
}

// Heal makes all links healthy. Data that is on its way arrives now, however long a narrow link would have taken.
func (n *Network) Heal() {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, w := range n.ways {
		*w = way{heals: w.heals + 1, resets: w.resets}
	}
	n.relinked.raise()
}

func (n *Network) wayLocked(from, to netip.Addr) *way {
	w := n.ways[[2]netip.Addr{from, to}]
	if w == nil {
		w = new(way)
		n.ways[[2]netip.Addr{from, to}] = w
	}
	return w
}

// FreeAddress returns an address of host that the network has not given out lately.
func (n *Network) FreeAddress(host netip.Addr) netip.AddrPort {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.freeAddressLocked(host)
}

func (n *Network) freeAddressLocked(host netip.Addr) netip.AddrPort {
	const firstPort = 10000
	for {
		n.lastPort = max(n.lastPort+1, firstPort)
		if a := netip.AddrPortFrom(host, n.lastPort); n.listeners[a] == nil {
			return a
		}
	}
}

// Listen listens at an address. Port 0 asks for a free port.
func (n *Network) Listen(at netip.AddrPort) (net.Listener, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if at.Port() == 0 {
		at = n.freeAddressLocked(at.Addr())
	}
	if n.listeners[at] != nil {
		return nil, opError("listen", at, os.NewSyscallError("bind", syscall.EADDRINUSE))
	}
	l := &listener{network: n, at: at}
	n.listeners[at] = l
	return l, nil
}

// Dial connects a host to a listener. That takes one round trip.
func (n *Network) Dial(ctx context.Context, from netip.Addr, to netip.AddrPort) (net.Conn, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	out, back := n.wayLocked(from, to.Addr()), n.wayLocked(to.Addr(), from)
	answered := time.Now().Add(max(out.Delay, MinDelay) + max(back.Delay, MinDelay))
	for ctx.Err() == nil && !passed(answered) {
		n.waitLocked(ctx.Done(), answered)
	}
	for ctx.Err() == nil && (out.Cut || back.Cut || out.dropsNew() || n.vacant[to.Addr()]) {
		n.waitLocked(ctx.Done())
	}
	if err := ctx.Err(); err != nil {
		return nil, opError("dial", to, err)
	}
	l := n.listeners[to]
	if l == nil || out.Firewall == Reject {
		return nil, opError("dial", to, os.NewSyscallError("connect", syscall.ECONNREFUSED))
	}
	local := n.freeAddressLocked(from)
	up := &pipe{way: out, dialed: out, resets: out.resets}
	down := &pipe{way: back, dialed: out, resets: out.resets}
	source := netip.AddrPortFrom(cmp.Or(n.gateways[from], from), local.Port())
	l.backlog = append(l.backlog, &conn{network: n, local: to, remote: source, in: up, out: down})
	l.changed.raise()
	return &conn{network: n, local: local, remote: to, in: down, out: up}, nil
}

// waitLocked releases the lock until wake is closed, a link changes, or the earliest of the times has come. Zero
// times do not count. On a real clock a time may have passed since the caller looked.
func (n *Network) waitLocked(wake <-chan struct{}, times ...time.Time) {
	var due <-chan time.Time
	if times = slices.DeleteFunc(times, time.Time.IsZero); len(times) > 0 {
		timer := time.NewTimer(time.Until(slices.MinFunc(times, time.Time.Compare)))
		defer timer.Stop()
		due = timer.C
	}
	relinked := n.relinked.next()
	n.mu.Unlock()
	defer n.mu.Lock()
	select {
	case <-wake:
	case <-relinked:
	case <-due:
	}
}

// signal wakes all goroutines that wait for a change. Network.mu guards it.
type signal struct{ waiting chan struct{} }

func (s *signal) next() <-chan struct{} {
	if s.waiting == nil {
		s.waiting = make(chan struct{})
	}
	return s.waiting
}

func (s *signal) raise() {
	if s.waiting != nil {
		close(s.waiting)
		s.waiting = nil
	}
}

func opError(op string, at netip.AddrPort, err error) error {
	return &net.OpError{Op: op, Net: "tcp", Addr: net.TCPAddrFromAddrPort(at), Err: err}
}

type listener struct {
	network *Network
	at      netip.AddrPort
	backlog []*conn
	closed  bool
	changed signal
}

// Accept implements net.Listener.
func (l *listener) Accept() (net.Conn, error) {
	l.network.mu.Lock()
	defer l.network.mu.Unlock()
	for !l.closed && len(l.backlog) == 0 {
		l.network.waitLocked(l.changed.next())
	}
	if l.closed {
		return nil, opError("accept", l.at, net.ErrClosed)
	}
	c := l.backlog[0]
	l.backlog = l.backlog[1:]
	return c, nil
}

// Close implements net.Listener.
func (l *listener) Close() error {
	l.network.mu.Lock()
	defer l.network.mu.Unlock()
	if l.closed {
		return opError("close", l.at, net.ErrClosed)
	}
	l.closed = true
	delete(l.network.listeners, l.at)
	for _, c := range l.backlog {
		c.closeLocked()
	}
	l.changed.raise()
	return nil
}

// Addr implements net.Listener.
func (l *listener) Addr() net.Addr { return net.TCPAddrFromAddrPort(l.at) }
