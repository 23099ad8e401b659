package links

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// conn is a proxied connection: the accepted socket and the socket to the member.
type conn struct {
	net    *Net
	member string
	target string
	client *socket
	id     atomic.Pointer[string] // ID of the member that dialed; nil until a header names it
	orphan atomic.Bool
	gone   chan struct{} // closed by reset
	once   sync.Once
	wg     sync.WaitGroup

	up, down pump

	mu     sync.Mutex
	server *socket // nil until the first packet is forwarded
}

func newConn(n *Net, member, target string, client *net.TCPConn) *conn {
	c := &conn{net: n, member: member, target: target, client: n.socket(client, tls.Server), gone: make(chan struct{})}
	c.up, c.down = pump{c: c, up: true}, pump{c: c}
	return c
}

func (c *conn) sender() string {
	if id := c.id.Load(); id != nil {
		return *id
	}
	return ""
}

// run proxies the connection until both directions have ended.
func (c *conn) run() {
	defer c.net.forget(c)
	if head := c.head(); head != nil {
		c.up.first = head
		c.up.run(c.client)
		c.wg.Wait()
	}
	_ = c.client.Close()
	if s := c.upstream(); s != nil {
		_ = s.Close()
	}
}

// maxHeaderBytes limits the size of the first request's headers.
const maxHeaderBytes = 64 << 10

// head reads at least the headers of the first request. It returns nil if they do not arrive.
func (c *conn) head() []byte {
	var head []byte
	buf := make([]byte, 4<<10)
	for len(head) < maxHeaderBytes {
		n, err := c.client.Read(buf)
		head = append(head, buf[:n]...)
		if bytes.Contains(head, []byte("\r\n\r\n")) {
			c.findSender(head)
			return head
		}
		if err != nil {
			return nil
		}
	}
	return nil
}

// findSender looks for the header that names the sender. It may come in a later request, because etcd
// sends other requests before its first raft message.
func (c *conn) findSender(b []byte) {
	for line := range bytes.Lines(b) {
		name, value, ok := bytes.Cut(line, []byte(":"))
		if ok && (strings.EqualFold(string(name), "X-Witan-From") || strings.EqualFold(string(name), "X-Server-From")) {
			id := string(bytes.TrimSpace(value))
			c.id.Store(&id)
			return
		}
	}
}

func (c *conn) upstream() *socket {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.server
}

// connect makes the connection to the member, unless there is one.
func (c *conn) connect() (*socket, error) {
	if s := c.upstream(); s != nil {
		return s, nil
	}
	// Only a reset ends the dial. With a time-out, a stall of the machine would break a link that no rule breaks.
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	go func() {
		select {
		case <-c.gone:
			cancel()
		case <-ctx.Done():
		}
	}()
	s, err := new(net.Dialer).DialContext(ctx, "tcp", c.target)
	if err != nil {
		return nil, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.broken() {
		_ = s.Close()
		return nil, net.ErrClosed
	}
	c.server = c.net.socket(s.(*net.TCPConn), tls.Client)
	c.wg.Go(func() { c.down.run(c.server) })
	return c.server, nil
}

// reset ends the connection with RST on both sides.
func (c *conn) reset() {
	c.once.Do(func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		close(c.gone)
		for _, s := range []*socket{c.client, c.server} {
			if s != nil {
				_ = s.SetLinger(0)
				_ = s.Close()
			}
		}
	})
}

func (c *conn) broken() bool {
	select {
	case <-c.gone:
		return true
	default:
		return false
	}
}

// applyRules resets the connection if the current rules require it. The caller holds Net.mu.
func (c *conn) applyRules() {
	if c.orphan.Load() {
		return
	}
	s := c.net.current.Load()
	for _, p := range []*pump{&c.up, &c.down} {
		pair, r := s.rule(c.sender(), c.member, p.up)
		if r.Reset || (p.lost.Load() && !r.Drop) {
			if l := c.net.links[pair]; r.Reset && l != nil {
				l.reset.Add(1)
			}
			c.reset()
			return
		}
	}
}

// pump is one direction of a connection.
type pump struct {
	c     *conn
	up    bool        // towards the member behind the proxy
	first []byte      // bytes that were read before run
	lost  atomic.Bool // bytes were dropped

	cached  atomic.Pointer[view]
	queue   chan packet // delayed packets; nil until the first one
	waiting atomic.Int64
	due     time.Time // of the last packet
	done    sync.WaitGroup
}

// view caches the rule for a pump.
type view struct {
	state *state
	id    string
	rule  Rule
	link  *link
}

// packet is some bytes, or the end of the connection.
type packet struct {
	data     []byte
	end, rst bool
	due      time.Time
}

func (p *pump) view() *view {
	s, id := p.c.net.current.Load(), p.c.sender()
	if v := p.cached.Load(); v != nil && v.state == s && v.id == id {
		return v
	}
	pair, r := s.rule(id, p.c.member, p.up)
	v := &view{state: s, id: id, rule: r, link: p.c.net.link(pair)}
	p.cached.Store(v)
	return v
}

// bufferBytes is the size of the read buffer.
const bufferBytes = 16 << 10

// run moves bytes until the source ends or the connection is broken.
func (p *pump) run(src *socket) {
	defer p.done.Wait()
	defer func() {
		if p.queue != nil {
			close(p.queue)
		}
	}()
	if p.first != nil && !p.submit(packet{data: p.first}) {
		return
	}
	buf := make([]byte, bufferBytes)
	for {
		n, err := src.Read(buf)
		if n > 0 {
			if p.up && p.c.id.Load() == nil {
				p.c.findSender(buf[:n])
			}
			if !p.submit(packet{data: buf[:n]}) {
				return
			}
		}
		if err != nil && !p.c.broken() {
			p.submit(packet{end: true, rst: !errors.Is(err, io.EOF)})
		}
		if err != nil {
			return
		}
	}
}

// submit delivers a packet, or queues it if it must be delayed. It reports whether the connection is
// still open.
func (p *pump) submit(k packet) bool {
	v := p.view()
	if !v.rule.delays() && p.waiting.Load() == 0 {
		return p.deliver(k)
	}
	k.due = p.dueTime(v, len(k.data))
	if len(k.data) > 0 {
		v.link.delayed.Add(int64(len(k.data)))
		k.data = bytes.Clone(k.data)
	}
	if p.queue == nil {
		p.queue = make(chan packet, 4096)
		p.done.Go(func() {
			for k := range p.queue {
				p.waitUntil(k.due)
				p.deliver(k)
				p.waiting.Add(-1)
			}
		})
	}
	p.waiting.Add(1)
	select {
	case p.queue <- k:
	case <-p.c.gone:
		p.waiting.Add(-1)
		return false
	}
	p.waitUntil(k.due.Add(-backlog))
	return true
}

// backlog is how much traffic a slow link queues before it stops reading.
const backlog = 2 * time.Second

// dueTime returns the time at which to deliver a packet of n bytes. Packets stay in order.
func (p *pump) dueTime(v *view, n int) time.Time {
	at := time.Now()
	if v.rule.Rate > 0 {
		v.link.mu.Lock()
		if v.link.free.Before(at) {
			v.link.free = at
		}
		v.link.free = v.link.free.Add(time.Duration(n) * time.Second / time.Duration(v.rule.Rate))
		at = v.link.free
		v.link.mu.Unlock()
	}
	at = at.Add(v.rule.Delay)
	if j := int64(v.rule.Jitter); j > 0 {
		at = at.Add(time.Duration(rand.Int64N(2*j) - j)) //nolint:gosec // jitter is not a secret
	}
	if at.Before(p.due) {
		at = p.due
	}
	p.due = at
	return at
}

// waitUntil waits until due, or until the rule no longer delays packets.
func (p *pump) waitUntil(due time.Time) {
	for {
		wait, v := time.Until(due), p.view()
		if wait <= 0 || !v.rule.delays() {
			return
		}
		t := time.NewTimer(wait)
		select {
		case <-t.C:
		case <-v.state.changed:
		case <-p.c.gone:
			t.Stop()
			return
		}
		t.Stop()
	}
}

// deliver applies the current rule to a packet, and blocks while the rule holds it. It reports
// whether the connection is still open.
func (p *pump) deliver(k packet) bool {
	held := false
	for {
		v := p.view()
		n := int64(len(k.data))
		switch {
		case p.c.broken():
			return false
		case p.c.orphan.Load():
			v.link.dropped.Add(n)
			if k.end {
				v.link.halfOpen.Add(1)
			}
			return true
		case v.rule.Reset:
			v.link.reset.Add(1)
			p.c.reset()
			return false
		case v.rule.Drop:
			p.lost.Store(true)
			if p.c.net.current.Load() != v.state {
				continue // the rules have changed, and applyRules may have missed p.lost
			}
			v.link.dropped.Add(n)
			return true
		case p.lost.Load():
			p.c.reset()
			return false
		case v.rule.Hold:
			if !held {
				held = true
				v.link.held.Add(max(n, 1))
			}
			select {
			case <-v.state.changed:
			case <-p.c.gone:
				return false
			}
		case k.end && v.rule.HalfOpen:
			v.link.halfOpen.Add(1)
			return true
		default:
			return p.forward(v, k)
		}
	}
}

// forward writes a packet to the other side. Write errors are ignored: the opposite pump reports a
// closed socket, if the rules allow it.
func (p *pump) forward(v *view, k packet) bool {
	dst := p.c.client
	if p.up {
		s, err := p.c.connect()
		if err != nil {
			p.c.reset()
			return false
		}
		dst = s
	}
	switch {
	case k.end && k.rst:
		p.c.reset()
	case k.end:
		_ = dst.CloseWrite()
	default:
		v.link.passed.Add(int64(len(k.data)))
		_, _ = dst.Write(k.data)
	}
	return true
}
